namespace Tenet.Foundation.Files;

/// <summary>
/// Access to the disk. All durable data goes through this interface, so that tests can simulate lost, torn and refused writes.
/// </summary>
/// <remarks>
/// Failures are <see cref="IOException"/> (<see cref="FileNotFoundException"/> and <see cref="DirectoryNotFoundException"/> if something is
/// missing) and <see cref="UnauthorizedAccessException"/>. A new name is durable only after <see cref="SyncDirectory"/> of its parent.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IFileSystem
{
    /// <summary>Opens a file.</summary>
    /// <param name="path">The path of the file.</param>
    /// <param name="mode">What to do if the file exists or is missing.</param>
    /// <param name="access">Read only, or read and write.</param>
    /// <param name="permissions">Permission bits of a file that this call creates; the process mask applies.</param>
    IFile Open(string path, FileOpenMode mode, FileAccess access, UnixFileMode permissions = FilePermissions.Private);

    /// <summary>True if a file (not a directory) with this name exists.</summary>
    bool FileExists(string path);

    /// <summary>True if a directory with this name exists.</summary>
    bool DirectoryExists(string path);

    /// <summary>Creates a directory and its missing parents, each with mode 0700. Does nothing if it exists.</summary>
    void CreateDirectory(string path);

    /// <summary>The names (not paths) in a directory, files and directories alike, in ordinal order.</summary>
    IReadOnlyList<string> List(string directory);

    /// <summary>Renames a file or a directory; a file at the target is replaced.</summary>
    void Rename(string source, string target);

    /// <summary>Deletes a file. Does nothing if it does not exist.</summary>
    void DeleteFile(string path);

    /// <summary>Deletes a directory with its content. Does nothing if it does not exist.</summary>
    void DeleteDirectory(string path);

    /// <summary>Makes creations, renames and removals in this directory durable.</summary>
    void SyncDirectory(string path);

    /// <summary>True if a file system is mounted on this directory. It can be neither renamed nor deleted.</summary>
    internal bool IsMountPoint(string directory) => false;

    /// <summary>True if the name is a symbolic link.</summary>
    internal bool IsLink(string path) => false;

    /// <summary>The names in a directory that begin with a prefix, in any order. In a large directory that is cheaper than all names.</summary>
    internal IEnumerable<string> List(string directory, string prefix) => List(directory).Where(name => name.StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>The volume of an existing directory; null if the file system does not say.</summary>
    internal VolumeSpace? SpaceOf(string directory) => null;

    /// <summary>The bytes that this process can still write in an existing directory; null if the file system does not say.</summary>
    internal sealed long? FreeBytes(string directory) => SpaceOf(directory)?.Free;
}
