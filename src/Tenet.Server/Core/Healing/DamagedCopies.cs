using System.Globalization;
using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.State.Backends;
using Tenet.Wal;

namespace Tenet.Server.Healing;

/// <summary>
/// Everything that the healing does to a data directory (docs/spec/healing.md). Damaged data is renamed, never deleted or overwritten. A crash
/// between any two steps loses nothing.
/// </summary>
internal sealed class DamagedCopies(MemberOptions options, MemberEnvironment environment)
{
    /// <summary>The number of damaged copies that are kept, and that may be made within <see cref="LimitPeriod"/>.</summary>
    private const int CopiesMax = 3;

    private static readonly TimeSpan LimitPeriod = TimeSpan.FromHours(1);

    private readonly IFileSystem _files = environment.Files;
    private readonly MemberFiles _member = new(environment.Files, options);
    private int? _countAtStart;

    /// <summary>The names of the directories that were set aside, oldest first.</summary>
    public IReadOnlyList<string> Names => !_files.DirectoryExists(options.DataDirectory)
        ? []
        : [.. _files.List(options.DataDirectory).Where(static name => DataFiles.TimeOfDamaged(name) is not null).Order(StringComparer.Ordinal)];

    /// <summary>The number of <see cref="Names"/> when it was first read, which the start does.</summary>
    public int CountAtStart => _countAtStart ??= Names.Count;

    /// <summary>The number of times that data was set aside in the last hour.</summary>
    public int RecentCount => Names.Count(name => environment.Clock.GetUtcNow() - TimeOf(name) < LimitPeriod);

    /// <summary>True if a confirmed database waits to be put in place.</summary>
    public bool HasConfirmedDatabase => _files.FileExists(ConfirmedPath);

    private bool HasData => WriteAheadLog.Exists(_files, options.EffectiveWalDirectory) || _files.FileExists(options.BackendPath);

    private string ReportPath => InData(DataFiles.DamageReport);

    /// <summary>Takes the place of the directory <c>member</c> when that is set aside.</summary>
    private string NextDirectory => InData(DataFiles.NextMember);

    private string ConfirmedPath => Path.Combine(options.MemberDirectory, DataFiles.ConfirmedDatabase);

    /// <summary>What to tell the operator if the member has healed too often; null if it may heal.</summary>
    public string? LimitAdvice() => RecentCount < CopiesMax
        ? null
        : $"the data of this member was damaged {CopiesMax} times within an hour, so it does not heal again: check its disk. "
            + $"To have it heal all the same, delete the directories {InData(DataFiles.DamagedPrefix)}*";

    /// <summary>What to tell the operator if there is no space for a database beside the damaged data; null if there is, or if nobody knows.</summary>
    /// <param name="databaseBytes">The size of the database that will arrive.</param>
    /// <param name="logSegments">The segments of the log that must fit as well.</param>
    public string? SpaceAdvice(long databaseBytes, int logSegments)
    {
        long logBytes = logSegments * environment.WalSegmentBytes;
        LogDirectory? log = _member.SeparateLog;
        string spare = Names.Count > 0 ? $"the directories {InData(DataFiles.DamagedPrefix)}*" : $"{options.MemberDirectory} while this member is stopped: the others then replace it";
        return Shortage(options.DataDirectory, databaseBytes + databaseBytes / 10 + (log is null ? logBytes : 0), spare) ?? (log is null ? null : LogShortage(log, logBytes));
    }

    /// <summary>What to tell the operator if the member's data cannot be set aside; null if it can.</summary>
    public string? PlaceAdvice() => _files.IsMountPoint(options.MemberDirectory) && HasData
        ? $"the damaged data cannot be set aside, because {options.MemberDirectory} is a mount point. Stop this member and move its files away: the others then replace it"
        : null;

    /// <summary>Keeps a received database for the next start. It must be durable already.</summary>
    public void KeepConfirmedDatabase(string path) => Move(path, ConfirmedPath);

    /// <summary>Sets the member's database aside, and puts the confirmed one in its place.</summary>
    /// <param name="snapshotIndex">The index of the last Raft snapshot. An older database is deleted instead.</param>
    public void UseConfirmedDatabase(ulong snapshotIndex)
    {
        if (IsDatabaseInUse())
            return;
        if (!(ConfirmedIndex() >= snapshotIndex))
        {
            _files.DeleteFile(ConfirmedPath);
            return;
        }

        // An attempt that a crash has interrupted has not moved the report yet.
        bool exists = _files.FileExists(options.BackendPath);
        bool isBegun = Names is [.., var newest] && _files.List(InData(newest)) is [] or ["snap"] && !(exists && _files.FileExists(InData($"{newest}/snap/db")));
        string name = isBegun ? Names[^1] : NextName();
        string directory = Path.Combine(InData(name), "snap");
        DurableDirectory.Create(_files, directory);
        if (exists)
            Move(options.BackendPath, Path.Combine(directory, "db"));
        Move(ConfirmedPath, options.BackendPath);
        environment.Log.Warn("this member has a new database, and keeps its ID");
        Finish(name);
    }

    /// <summary>Sets all data of the member aside, and leaves only the note in its place.</summary>
    public void SetAsideMember(LossNote note)
    {
        if (!HasData)
        {
            note.Write(_files, options.MemberDirectory);
            return;
        }

        string name = NextName();
        if (_member.SeparateLog is { } log)
        {
            note.Write(_files, options.MemberDirectory);
            log.SetAside(LogDirectory.DamagedPrefix + StampOf(name));
        }

        if (!_member.IsPinned)
        {
            DurableDirectory.Create(_files, NextDirectory);
            note.Write(_files, NextDirectory);
        }

        _member.SetAside(InData(name), staying: DataFiles.Loss);
        FinishSettingAside();
        Finish(name);
    }

    /// <summary>Completes or undoes the exchange of the directory <c>member</c>.</summary>
    public void FinishSettingAside()
    {
        if (!_files.DirectoryExists(NextDirectory))
            return;
        if (_files.DirectoryExists(options.MemberDirectory))
            _files.DeleteDirectory(NextDirectory);
        else
            Move(NextDirectory, options.MemberDirectory);
    }

    public void DeleteReport() => DurableName.Delete(_files, ReportPath);

    public void DeleteNote() => DurableName.Delete(_files, Path.Combine(options.MemberDirectory, DataFiles.Loss));

    /// <summary>The size of the member's database; 0 if it has none.</summary>
    public long DatabaseBytes()
    {
        if (!_files.FileExists(options.BackendPath))
            return 0;
        using IFile database = _files.Open(options.BackendPath, FileOpenMode.Existing, FileAccess.Read);
        return database.Length;
    }

    /// <summary>True if another process has the database open. What looks like damage is then what that process is writing.</summary>
    public bool IsDatabaseInUse()
    {
        if (!_files.FileExists(options.BackendPath))
            return false;
        using IFile database = _files.Open(options.BackendPath, FileOpenMode.Existing, FileAccess.Read);
        return !database.TryLock(FileLockKind.Flock, exclusive: false);
    }

    private string? Shortage(string directory, long needed, string spare) =>
        new CopySpace(_files, directory).Shortage(needed) is { } shortage ? $"healing {shortage} beside the damaged data. Enlarge the volume, or delete {spare}" : null;

    private string? LogShortage(LogDirectory log, long needed) => Shortage(
        _files.DirectoryExists(log.Path) ? log.Path : DurableName.ParentOf(log.Path),
        needed,
        log.Damaged.Any()
            ? $"the directories {Path.Join(log.Path, LogDirectory.DamagedPrefix)}*"
            : $"the log's segments in {log.Path} and the database {options.BackendPath} while this member is stopped: the others then replace it");

    /// <returns>Null if the file cannot be read.</returns>
    private ulong? ConfirmedIndex()
    {
        try
        {
            using Backend confirmed = Backend.Open(_files, ConfirmedPath, new BackendOptions { ReadOnly = true, LockTimeout = environment.BackendLockTimeout });
            return confirmed.ConsistentIndex;
        }
        catch (Exception unreadable) when (unreadable is CorruptionException or TimeoutException)
        {
            return null;
        }
    }

    /// <summary>Chooses a name that sorts after all others.</summary>
    private string NextName()
    {
        DateTimeOffset time = environment.Clock.GetUtcNow();
        if (Names is [.., var newest] && TimeOf(newest).AddSeconds(1) > time)
            time = TimeOf(newest).AddSeconds(1);
        return DataFiles.DamagedPrefix + time.ToString(LogDirectory.TimeFormat, CultureInfo.InvariantCulture);
    }

    private void Move(string from, string to) => DurableName.Rename(_files, from, to);

    /// <summary>Puts the report beside the damaged data, says where that is, and deletes the oldest copies beyond the limit.</summary>
    private void Finish(string name)
    {
        if (_files.FileExists(ReportPath))
            Move(ReportPath, Path.Combine(InData(name), DataFiles.DamageReport));
        environment.Log.Warn("the earlier data was set aside; delete it when nobody needs it", new LogField("path", InData(name)));
        foreach (string old in Names.Where(other => other != name).SkipLast(CopiesMax - 1))
        {
            _files.DeleteDirectory(InData(old));

            // Older releases have put the log beside its directory.
            if (options.WalDirectory?.TrimEnd('/') is { } beside)
                new LogDirectory(_files, $"{beside}.damaged-{StampOf(old)}").Delete();
        }

        foreach (LogDirectory old in _member.SeparateLog?.Damaged.SkipLast(CopiesMax) ?? [])
            old.Delete();
    }

    private string InData(string name) => Path.Combine(options.DataDirectory, name);

    private static DateTimeOffset TimeOf(string setAside) => DataFiles.TimeOfDamaged(setAside)!.Value;

    private static string StampOf(string setAside) => setAside[DataFiles.DamagedPrefix.Length..];
}
