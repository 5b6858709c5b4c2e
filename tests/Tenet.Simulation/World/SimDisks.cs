using Tenet.Foundation.Files;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;

namespace Tenet.Simulation.Worlds;

/// <summary>The places of a member's files. Without <c>--wal-dir</c> both are on one disk.</summary>
[Flags]
internal enum Volumes
{
    None = 0,
    Data = 1,
    Log = 2,
}

/// <summary>The disks of a machine as one file system. The second is mounted at <see cref="LogMount"/>, and is null unless the log has its own.</summary>
internal sealed record SimDisks(SimFileSystem Data, SimFileSystem? Log) : IFileSystem
{
    public const string LogMount = "/log";

    public static SimDisks Empty(bool hasLogDisk)
    {
        SimFileSystem? log = hasLogDisk ? new() : null;
        log?.Mount(LogMount);

        // So a log gets zeros ahead of it, unless it has a disk of its own.
        return new SimDisks(new SimFileSystem { OverwritesInPlace = true }, log);
    }

    public static Volumes VolumeOf(string path) => path.StartsWith(LogMount, StringComparison.Ordinal) ? Volumes.Log : Volumes.Data;

    public SimFileSystem Of(string path) => Log is not null && VolumeOf(path) == Volumes.Log ? Log : Data;

    public SimDisks Copy() => new(Data.Clone(), Log?.Clone());

    public SimDisks Crash(SeededRandom random) => new(Data.Crash(random), Log?.Crash(random));

    public IFile Open(string path, FileOpenMode mode, FileAccess access, UnixFileMode permissions = FilePermissions.Private) => Of(path).Open(path, mode, access, permissions);

    public bool FileExists(string path) => Of(path).FileExists(path);

    public bool DirectoryExists(string path) => Of(path).DirectoryExists(path);

    public void CreateDirectory(string path) => Of(path).CreateDirectory(path);

    public IReadOnlyList<string> List(string directory) => Of(directory).List(directory);

    public void Rename(string source, string target)
    {
        if (Of(source) != Of(target))
            throw new IOException($"Invalid cross-device link: {source} to {target}");
        Of(source).Rename(source, target);
    }

    public void DeleteFile(string path) => Of(path).DeleteFile(path);

    public void DeleteDirectory(string path) => Of(path).DeleteDirectory(path);

    public void SyncDirectory(string path) => Of(path).SyncDirectory(path);

    bool IFileSystem.IsMountPoint(string directory) => ((IFileSystem)Of(directory)).IsMountPoint(directory);

    VolumeSpace? IFileSystem.SpaceOf(string directory) => ((IFileSystem)Of(directory)).SpaceOf(directory);
}
