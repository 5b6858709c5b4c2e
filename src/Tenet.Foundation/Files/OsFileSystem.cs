using System.IO.Enumeration;

#pragma warning disable RS0030 // The one place that makes and renames files and directories.

namespace Tenet.Foundation.Files;

/// <summary>The file system of the machine.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class OsFileSystem : IFileSystem
{
    private readonly bool _requiresDirectorySync;

    private OsFileSystem(bool requiresDirectorySync) => _requiresDirectorySync = requiresDirectorySync;

    /// <summary>The instance for data; it holds no state.</summary>
    public static OsFileSystem Instance { get; } = new(requiresDirectorySync: true);

    /// <summary>
    /// For a command's output and for files that can be made again. They may go where no directory can be synced: to some network and FUSE file systems, or
    /// into a directory that may be written but not read. A sync that is tried and fails is an error here too.
    /// </summary>
    internal static OsFileSystem ForOutput { get; } = new(requiresDirectorySync: false);

    /// <inheritdoc/>
    public IFile Open(string path, FileOpenMode mode, FileAccess access, UnixFileMode permissions = FilePermissions.Private)
    {
        if (!OperatingSystem.IsWindows())
            return new OsFile(Posix.Open(path, mode, access, permissions), path, access);

        FileStreamOptions options = new()
        {
            Mode = mode switch
            {
                FileOpenMode.Existing => FileMode.Open,
                FileOpenMode.OpenOrCreate => FileMode.OpenOrCreate,
                FileOpenMode.CreateNew => FileMode.CreateNew,
                _ => FileMode.Create,
            },
            Access = access,
            // The share mode is the lock.
            Share = access != FileAccess.Read ? FileShare.Read | FileShare.Delete : FileShare.ReadWrite | FileShare.Delete,
            BufferSize = 0,
        };
        FileStream stream = new(path, options);
        return new OsFile(stream.SafeFileHandle, path, access);
    }

    bool IFileSystem.IsMountPoint(string directory)
    {
        string full = Path.TrimEndingDirectorySeparator(Path.GetFullPath(directory));
        if (!Directory.Exists(full))
            return false;
        return (OperatingSystem.IsLinux() ? Posix.IsMountRoot(full) : null) ?? Directory.GetLogicalDrives().Contains(full);
    }

    bool IFileSystem.IsLink(string path) => new FileInfo(Path.TrimEndingDirectorySeparator(path)).LinkTarget is not null;

    IEnumerable<string> IFileSystem.List(string directory, string prefix) =>
        new FileSystemEnumerable<string>(directory, static (ref FileSystemEntry entry) => entry.FileName.ToString(), new EnumerationOptions { AttributesToSkip = 0, IgnoreInaccessible = false })
        {
            ShouldIncludePredicate = (ref FileSystemEntry entry) => entry.FileName.StartsWith(prefix, StringComparison.Ordinal),
        };

    VolumeSpace? IFileSystem.SpaceOf(string directory) => VolumeSpace.Of(directory);

    /// <inheritdoc/>
    public bool FileExists(string path) => File.Exists(path);

    /// <inheritdoc/>
    public bool DirectoryExists(string path) => Directory.Exists(path);

    /// <inheritdoc/>
    public void CreateDirectory(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(path);
            return;
        }

        // .NET applies the mode only to the last directory; parents that it creates would be accessible to all.
        string full = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        if (Directory.Exists(full))
            return;
        if (Path.GetDirectoryName(full) is { } parent)
            CreateDirectory(parent);
        Directory.CreateDirectory(full, FilePermissions.PrivateDirectory);
    }

    /// <inheritdoc/>
    public IReadOnlyList<string> List(string directory)
    {
        string[] names = Directory.GetFileSystemEntries(directory);
        for (int i = 0; i < names.Length; i++)
            names[i] = Path.GetFileName(names[i]);
        Array.Sort(names, StringComparer.Ordinal);
        return names;
    }

    /// <inheritdoc/>
    public void Rename(string source, string target)
    {
        if (Directory.Exists(source))
            Directory.Move(source, target);
        else
            File.Move(source, target, overwrite: true);
    }

    /// <inheritdoc/>
    public void DeleteFile(string path)
    {
        if (File.Exists(path))
            File.Delete(path);
    }

    /// <inheritdoc/>
    public void DeleteDirectory(string path)
    {
        if (Directory.Exists(path))
            Directory.Delete(path, recursive: true);
    }

    /// <inheritdoc/>
    public void SyncDirectory(string path) => Posix.SyncDirectory(path, _requiresDirectorySync);
}
