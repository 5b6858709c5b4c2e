using Tenet.Foundation.Text;

namespace Tenet.Foundation.Files;

/// <summary>A copy of the database was refused or given up before it filled the disk.</summary>
internal sealed class NoSpaceForCopyException(string message) : IOException(message);

/// <summary>
/// The rule for every copy of the database (docs/operations/sizing.md): it begins only if it fits beside a reserve, and gives up when it reaches the
/// reserve. A member stops if one of its own writes meets a full disk. Where the file system does not tell its free space, every copy is tried.
/// </summary>
/// <remarks>For one thread at a time.</remarks>
/// <param name="files">The file system.</param>
/// <param name="directory">An existing directory on the volume that gets the copy.</param>
internal sealed class CopySpace(IFileSystem files, string directory)
{
    /// <summary>The reserve of a copy that may be the only way on. It is enough for small files, such as a Raft snapshot.</summary>
    public const long LeastReserve = 256 << 10;

    /// <summary>The reserve beside a member that takes writes: what those may need until the copy looks again.</summary>
    public const long WriteReserve = 16 << 20;

    /// <summary>The most that is written without looking again, because others write to the volume too.</summary>
    private const long LookBytes = 256 << 10;

    private long _allowed;

    /// <summary>The bytes that must stay free.</summary>
    public long Reserve { get; set; } = LeastReserve;

    /// <summary>The space on the volume of a file.</summary>
    public static CopySpace Beside(IFileSystem files, string path) => new(files, DurableName.ParentOf(path));

    /// <summary>Null if so many bytes fit. Otherwise both sizes, as a sentence without its subject: "needs ...".</summary>
    public string? Shortage(long bytes)
    {
        long free = files.FreeBytes(directory) ?? long.MaxValue;
        _allowed = Math.Min(free - Reserve, LookBytes);
        return bytes <= free - Reserve ? null : $"needs {ByteCounts.Format(bytes + Reserve)} free in {directory}, and there are {ByteCounts.Format(free)}";
    }

    /// <summary>Checks before a copy begins.</summary>
    /// <exception cref="NoSpaceForCopyException">It does not fit.</exception>
    public void Require(long bytes)
    {
        if (Shortage(bytes) is { } shortage)
            throw new NoSpaceForCopyException($"a copy of the database {shortage}; delete other files, or enlarge the volume");
    }

    /// <summary>Checks before the next bytes of a copy are written.</summary>
    /// <exception cref="NoSpaceForCopyException">The copy has to give up.</exception>
    public void Take(long bytes)
    {
        if (bytes >= _allowed && Shortage(bytes) is { } shortage)
            throw new NoSpaceForCopyException($"a copy of the database was given up: its next step {shortage}; delete other files, or enlarge the volume");
        _allowed -= bytes;
    }
}
