using System.Globalization;
using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Text;
using Tenet.State.Backends;

namespace Tenet.Server.Healing;

/// <summary>
/// Everything that the healing does to a data directory (docs/spec/healing.md). Damaged data is renamed, never deleted or overwritten. The report
/// names the new place before anything is moved, so the next start can finish the move.
/// </summary>
internal sealed class DamagedCopies(MemberOptions options, MemberEnvironment environment)
{
    private const string TimeFormat = "yyyyMMdd'T'HHmmss'Z'";

    /// <summary>The number of damaged copies that are kept, and that may be made within <see cref="LimitPeriod"/>.</summary>
    private const int CopiesMax = 3;

    private static readonly TimeSpan LimitPeriod = TimeSpan.FromHours(1);

    private readonly IFileSystem _files = environment.Files;

    /// <summary>The names of the directories that were set aside, oldest first.</summary>
    public IReadOnlyList<string> Names => !_files.DirectoryExists(options.DataDirectory)
        ? []
        : [.. _files.List(options.DataDirectory).Where(static name => name.StartsWith(DamageReport.SetAsidePrefix, StringComparison.Ordinal)).Order(StringComparer.Ordinal)];

    public string ReportPath => InData(DamageReport.FileName);

    /// <summary>True if a confirmed database waits to be put in place.</summary>
    public bool HasConfirmedDatabase => _files.FileExists(ConfirmedPath);

    private string ConfirmedPath => Path.Combine(options.MemberDirectory, "db.confirmed");

    /// <summary>What to tell the operator if the member has healed too often; null if it may heal.</summary>
    public string? LimitAdvice()
    {
        DateTimeOffset now = environment.Clock.GetUtcNow();
        return Names.Count(name => now - TimeOf(name) < LimitPeriod) < CopiesMax
            ? null
            : $"the data of this member was damaged {CopiesMax} times within an hour, so it does not heal again: check its disk. "
                + $"To have it heal all the same, delete the directories {InData(DamageReport.SetAsidePrefix)}*";
    }

    /// <summary>What to tell the operator if there is no space for a database beside the damaged data; null if there is, or if nobody knows.</summary>
    /// <param name="databaseBytes">The size of the database that will arrive.</param>
    /// <param name="logSegments">The segments of the log that must fit as well.</param>
    public string? SpaceAdvice(long databaseBytes, int logSegments)
    {
        long logBytes = logSegments * environment.WalSegmentBytes;
        long needed = databaseBytes + databaseBytes / 10 + (options.WalDirectory is null ? logBytes : 0);
        string? parent = options.WalDirectory is null ? null : Path.GetDirectoryName(options.WalDirectory.TrimEnd('/'));
        return Shortage(options.DataDirectory, needed) ?? (parent is { Length: > 0 } ? Shortage(parent, logBytes) : null);
    }

    /// <summary>Keeps a received database for the next start. It must be durable already.</summary>
    public void KeepConfirmedDatabase(string path)
    {
        _files.Rename(path, ConfirmedPath);
        _files.SyncDirectory(options.MemberDirectory);
    }

    /// <summary>Sets the member's database aside, and puts the confirmed one in its place.</summary>
    /// <param name="report">The report of the damage, if there is one.</param>
    /// <param name="snapshotIndex">The index of the last Raft snapshot. An older database is deleted instead.</param>
    public void UseConfirmedDatabase(DamageReport? report, ulong snapshotIndex)
    {
        if (IsDatabaseInUse())
            return;
        if (!(ConfirmedIndex() >= snapshotIndex))
        {
            _files.DeleteFile(ConfirmedPath);
            return;
        }

        report ??= new DamageReport { Damage = "the database was replaced", KeepsLog = true, FoundAt = environment.Clock.GetUtcNow() };
        bool exists = _files.FileExists(options.BackendPath);
        if (exists || !IsSetAside(report))
            report = Name(report);
        string directory = Path.Combine(InData(report.SetAsideAs), "snap");
        DurableDirectory.Create(_files, directory);
        if (exists)
        {
            _files.Rename(options.BackendPath, Path.Combine(directory, "db"));
            _files.SyncDirectory(directory);
            _files.SyncDirectory(options.SnapshotDirectory);
        }

        _files.Rename(ConfirmedPath, options.BackendPath);
        _files.SyncDirectory(options.SnapshotDirectory);
        _files.SyncDirectory(options.MemberDirectory);
        environment.Log.Warn("this member has a new database, and keeps its ID", new LogField("damage", report.Damage));
        Tell(report);
    }

    /// <summary>Sets all data of the member aside. The log comes first: as long as the directory <c>member</c> has its name, the next start does this again.</summary>
    public DamageReport SetAsideMember(DamageReport report)
    {
        bool hasLog = _files.DirectoryExists(options.EffectiveWalDirectory);
        if (!hasLog && !_files.FileExists(options.BackendPath))
            return report;
        report = Name(report);
        if (hasLog && options.WalDirectory?.TrimEnd('/') is { } log)
        {
            _files.Rename(log, log + report.SetAsideAs["member".Length..]);
            _files.SyncDirectory(Path.GetDirectoryName(log) is { Length: > 0 } parent ? parent : ".");
        }

        _files.Rename(options.MemberDirectory, InData(report.SetAsideAs));
        _files.SyncDirectory(options.DataDirectory);
        Tell(report);
        return report;
    }

    /// <summary>Moves the report to the damaged data, or deletes it if none was set aside.</summary>
    public void End(DamageReport report)
    {
        if (IsSetAside(report) && _files.FileExists(ReportPath))
        {
            _files.Rename(ReportPath, Path.Combine(InData(report.SetAsideAs), DamageReport.FileName));
            _files.SyncDirectory(InData(report.SetAsideAs));
        }

        DeleteReport();
    }

    public void DeleteReport()
    {
        _files.DeleteFile(ReportPath);
        _files.SyncDirectory(options.DataDirectory);
    }

    /// <summary>True if another process has the database open. What looks like damage is then what that process is writing.</summary>
    public bool IsDatabaseInUse()
    {
        if (!_files.FileExists(options.BackendPath))
            return false;
        using IFile database = _files.Open(options.BackendPath, FileOpenMode.Existing, FileAccess.Read);
        return !database.TryLock(FileLockKind.Flock, exclusive: false);
    }

    private string? Shortage(string directory, long needed) => _files.FreeBytes(directory) is { } free && free < needed
        ? $"healing needs {ByteCounts.Format(needed)} free in {directory}, beside the damaged data. Enlarge the volume, or delete "
            + (Names.Count > 0 ? $"the directories {InData(DamageReport.SetAsidePrefix)}*" : $"{options.MemberDirectory} while this member is stopped: the others then replace it")
        : null;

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

    /// <summary>Chooses a name that sorts after all others, and writes it into the report.</summary>
    private DamageReport Name(DamageReport report)
    {
        DateTimeOffset time = environment.Clock.GetUtcNow();
        if (Names is [.., var newest] && TimeOf(newest).AddSeconds(1) > time)
            time = TimeOf(newest).AddSeconds(1);
        report = report with { SetAsideAs = DamageReport.SetAsidePrefix + time.ToString(TimeFormat, CultureInfo.InvariantCulture) };
        report.Write(_files, options.DataDirectory);
        return report;
    }

    /// <summary>Says where the data is now, and deletes the oldest copies beyond the limit.</summary>
    private void Tell(DamageReport report)
    {
        environment.Log.Warn("the damaged data was set aside; delete it when nobody needs it", new LogField("path", InData(report.SetAsideAs)));
        foreach (string old in Names.Where(name => name != report.SetAsideAs).SkipLast(CopiesMax - 1))
        {
            _files.DeleteDirectory(InData(old));
            if (options.WalDirectory is not null)
                _files.DeleteDirectory(options.WalDirectory.TrimEnd('/') + old["member".Length..]);
        }
    }

    private bool IsSetAside(DamageReport report) => report.SetAsideAs.Length > 0 && _files.DirectoryExists(InData(report.SetAsideAs));

    private string InData(string name) => Path.Combine(options.DataDirectory, name);

    private static DateTimeOffset TimeOf(string setAside) => DateTimeOffset.TryParseExact(
        setAside[DamageReport.SetAsidePrefix.Length..], TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset time) ? time : default;
}
