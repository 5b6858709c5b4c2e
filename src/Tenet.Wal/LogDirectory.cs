using System.Globalization;
using Tenet.Foundation.Files;
using Tenet.Wal.Segments;

namespace Tenet.Wal;

/// <summary>
/// Moves and deletes a whole log (docs/spec/storage.md, 1.3). Its directory may be a mount point or a link, and may hold other programs' files. So the
/// directory stays, only the log's own names are touched, and other logs lie in directories inside it.
/// </summary>
/// <remarks>Segments leave oldest first, and arrive newest first. So a part of a log always has its end, and no program takes it for a log that has promised less.</remarks>
internal sealed class LogDirectory(IFileSystem files, string directory)
{
    public const string Removed = "wal.removed";
    public const string Restoring = "wal.restoring";
    public const string Staging = "wal.staging";
    public const string DamagedPrefix = "wal.damaged-";
    public const string SalvagedPrefix = "wal.salvaged-";

    /// <summary>How the name of a damaged copy ends.</summary>
    public const string TimeFormat = "yyyyMMdd'T'HHmmss'Z'";

    /// <summary>Follows the name of a segment in its copy from before a repair.</summary>
    public const string BrokenSuffix = ".broken";

    /// <summary>What a file system keeps at its root.</summary>
    public const string LostAndFound = "lost+found";

    /// <summary>Collects the segments of a log that is being set aside. Its renaming decides.</summary>
    private const string Leaving = "wal.leaving";

    public string Path { get; } = System.IO.Path.TrimEndingDirectorySeparator(directory);

    public bool HasLog => Names.Any(static name => SegmentName.TryParse(name, out _));

    /// <summary>The paths of all that Tenet has made here: the log's files, oldest first, and the directories of other logs.</summary>
    public IEnumerable<string> OwnPaths => Names.Where(static name => IsOfLog(name) || IsOtherLog(name)).Select(PathOf);

    /// <summary>The damaged logs that were set aside, oldest first.</summary>
    public IEnumerable<LogDirectory> Damaged => Names.Where(IsDamaged).Select(Inner);

    private IReadOnlyList<string> Names => files.DirectoryExists(Path) ? files.List(Path) : [];

    /// <summary>True for a name that is no reason for a warning.</summary>
    public static bool IsExpected(string name) => name == LostAndFound || IsOtherLog(name);

    public LogDirectory Inner(string name) => new(files, PathOf(name));

    /// <summary>Moves the log, if there is one, in the place of the inner one of that name. After a crash, <see cref="Recover"/> leaves all of it here or there.</summary>
    public void SetAside(string name)
    {
        Recover();
        if (!HasLog)
            return;
        Inner(name).Delete();
        if (files.DirectoryExists(PathOf(name)))
            throw new IOException($"cannot set the log aside, because {PathOf(name)} has files that are not Tenet's. Move it away");
        LogDirectory leaving = Inner(Leaving);
        DurableDirectory.Create(files, leaving.Path);
        foreach (string file in Names.Where(IsOfLog))
            DurableName.Rename(files, PathOf(file), leaving.PathOf(file));
        DurableName.Rename(files, leaving.Path, PathOf(name));
    }

    /// <summary>Undoes a <see cref="SetAside"/> that a crash has interrupted.</summary>
    public void Recover()
    {
        if (files.DirectoryExists(PathOf(Leaving)))
            Take(Inner(Leaving));
    }

    /// <summary>Moves the files of a log on the same file system here, and deletes its directory. It replaces none.</summary>
    public void Take(LogDirectory other)
    {
        foreach (string file in other.Names.Where(IsOfLog).Except(Names).Reverse())
            DurableName.Rename(files, other.PathOf(file), PathOf(file));
        other.Delete();
    }

    /// <summary>Deletes a log whose directory Tenet has made. A directory that has other files stays.</summary>
    public void Delete()
    {
        if (!files.DirectoryExists(Path))
            return;

        // An older release may have set a link aside, and its target may have a log again.
        bool isLink = files.IsLink(Path);
        foreach (string name in isLink ? [] : Names)
        {
            if (IsOfLog(name))
                files.DeleteFile(PathOf(name));
            else if (IsOtherLog(name))
                Inner(name).Delete();
        }

        if (!isLink && Names.Count > 0)
        {
            files.SyncDirectory(Path);
            return;
        }

        files.DeleteDirectory(Path);
        files.SyncDirectory(DurableName.ParentOf(Path));
    }

    private static bool IsOfLog(string name) =>
        NextSegment.IsName(name) || SegmentName.TryParse(name.EndsWith(BrokenSuffix, StringComparison.Ordinal) ? name[..^BrokenSuffix.Length] : name, out _);

    private static bool IsOtherLog(string name) => name is Removed or Restoring or Staging or Leaving || IsDamaged(name) || name.StartsWith(SalvagedPrefix, StringComparison.Ordinal);

    private static bool IsDamaged(string name) => name.StartsWith(DamagedPrefix, StringComparison.Ordinal)
        && DateTimeOffset.TryParseExact(name.AsSpan(DamagedPrefix.Length), TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out _);

    private string PathOf(string name) => System.IO.Path.Join(Path, name);
}
