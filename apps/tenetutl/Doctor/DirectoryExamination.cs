using Tenet.Foundation.Files;
using Tenet.Foundation.Text;
using Tenet.Offline;
using Tenet.Offline.Output;
using Tenet.Raft;
using Tenet.Server;
using Tenet.Wal;

namespace Tenet.Utl.Doctor;

/// <summary>
/// Checks a data directory without changing it. Reports what is wrong, where, and what to do. A running member may use the directory; its
/// locks are tested, but not held.
/// </summary>
internal sealed class DirectoryExamination(IFileSystem files, IProgressLine progress)
{
    private const long DefaultQuotaBytes = 2L << 30;
    private const long WorthDefragmentingBytes = 64L << 20;

    /// <summary>Checks a directory.</summary>
    /// <exception cref="OfflineException">The directory does not exist.</exception>
    public DoctorReport Run(DataDirectory directory)
    {
        if (!files.DirectoryExists(directory.Root))
            throw new OfflineException($"stat {directory.Root}: no such file or directory");
        Findings findings = new();
        bool isInUse = IsInUse(directory, findings);
        CheckDirectories(directory, findings);

        // A member that waits for its disk has no data to examine, and the advice for a missing log would be wrong.
        DamageReport? healing = DamageReport.Read(files, directory.Root);
        if (healing is { IsEmpty: true } && !WriteAheadLog.Exists(files, directory.Wal))
            return new DoctorReport(directory, null, null, [], findings.Worst, findings.All());
        LogFacts? log = ExamineLog(directory, findings, isInUse);
        DatabaseFacts? database = null;
        IReadOnlyList<string> readiness = [];
        if (files.DirectoryExists(directory.Snapshots))
        {
            SnapshotExamination snapshots = new(files, directory, log ?? new LogFacts(), findings, isInUse);
            snapshots.Run();
            database = new DatabaseExamination(files, directory, log ?? new LogFacts(), findings, progress).Run();
            if (log is not null && database is not null)
                readiness = Compare(directory, log, database, snapshots.Start, findings, isInUse);
        }
        else if (log is not null)
        {
            findings.Error("directories", directory.Snapshots, "there is a log, but the directory of the database and the snapshots is missing",
                "Put the directory back: a member cannot start from a log alone.");
        }

        if (database is not null)
            AdviseOnSize(directory, database, findings);
        return new DoctorReport(directory, log, database, readiness, findings.Worst, [.. findings.All().Select(finding => Advice.WithSalvage(directory, Advice.InViewOf(healing, finding)))]);
    }

    /// <summary>
    /// True if a running member uses the directory, because it holds a lock on the database. The lock is tested in shared mode and released
    /// immediately; a member that starts at that moment tries again.
    /// </summary>
    private bool IsInUse(DataDirectory directory, Findings findings)
    {
        if (!files.FileExists(directory.Database))
            return false;
        using IFile database = files.Open(directory.Database, FileOpenMode.Existing, FileAccess.Read);
        if (database.TryLock(FileLockKind.Flock, exclusive: false))
            return false;
        findings.Notice(
            "directories", directory.Database, "a running member uses this directory", "Data that it is still writing is not checked. For a complete check stop the member, or check a copy.");
        return true;
    }

    private void CheckDirectories(DataDirectory directory, Findings findings)
    {
        foreach (string name in files.List(directory.Root))
        {
            if (name == "proxy")
                findings.Error("directories", Path.Combine(directory.Root, name), "a directory of an etcd 2 proxy", "Members do not start while it is there. Move it elsewhere.");
            else if (name == DataFiles.DamageReport && DamageReport.Read(files, directory.Root) is { } damage)
                findings.Error("directories", Path.Combine(directory.Root, name), Healing(damage), Advice.Healing(damage));
            else if (name.StartsWith(DataFiles.DamagedPrefix, StringComparison.Ordinal))
                findings.Warning("directories", Path.Combine(directory.Root, name), SetAside(Path.Combine(directory.Root, name)), Advice.SetAside);
            else if (name.StartsWith(DataFiles.SalvagedPrefix, StringComparison.Ordinal))
                findings.Notice("directories", Path.Combine(directory.Root, name), "the source or the result of a salvage", "Delete it when the member serves, and nobody needs it.");
            else if (name == DataFiles.Removed)
                findings.Notice("directories", Path.Combine(directory.Root, name), "the data that this member had before it joined again", "Delete it if you need the space.");
            else if (DataFiles.IsOfFounding(name))
                findings.Notice("directories", Path.Combine(directory.Root, name), "a founding or a restore has not finished", "Leave it. The next start goes on with it.");
            else if (name is not ("member" or ".touch" or LogDirectory.LostAndFound))
                findings.Notice("directories", Path.Combine(directory.Root, name), Advice.UnknownFile, Advice.MoveFile);
        }

        if (!files.DirectoryExists(directory.Member))
            findings.Notice("directories", directory.Root, "there is no member in this directory", "The next start creates one.");
    }

    private static string Healing(DamageReport report) =>
        $"this member {(report.State == HealingState.NeedsOperator ? "cannot heal by itself" : "heals")} ({report.State.Name()}): {report.Damage}";

    private string SetAside(string copy)
    {
        DamageReport? report = DamageReport.Read(files, copy);
        return report is null
            ? "damaged data that was set aside"
            : $"damaged data of member {HexId.Text(report.MemberId)}, found at {report.FoundAt.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC and set aside: {report.Damage}";
    }

    private LogFacts? ExamineLog(DataDirectory directory, Findings findings, bool isInUse)
    {
        if (WriteAheadLog.Exists(files, directory.Wal))
            return new LogExamination(files, directory, findings, progress, isInUse).Run();
        if (files.DirectoryExists(directory.Member))
        {
            findings.Warning(
                "log",
                directory.Wal,
                "there is no write-ahead log",
                "A start would create a new member. If the log is in another directory, name it with --wal-dir; if it is lost, restore the member from a snapshot.");
        }

        return null;
    }

    private IReadOnlyList<string> Compare(DataDirectory directory, LogFacts log, DatabaseFacts database, Snapshot? start, Findings findings, bool isInUse)
    {
        // Data that a running member has not written yet is not a problem.
        if (!isInUse)
        {
            bool imageIsThere = log.Start.Index > 0 && files.FileExists(new SnapshotFiles(files, directory.Snapshots).DatabasePath(log.Start.Index));
            new Agreement(directory, log, database, start, imageIsThere, findings).Run();
        }

        Readiness readiness = new(directory, log, database, findings);
        readiness.Run();
        return readiness.Lines;
    }

    private static void AdviseOnSize(DataDirectory directory, DatabaseFacts database, Findings findings)
    {
        if (database.FreeBytes >= WorthDefragmentingBytes && database.FreeBytes >= database.Size / 2)
            findings.Notice("size", directory.Database, $"{ByteCounts.Format(database.FreeBytes)} of {ByteCounts.Format(database.Size)} are free pages",
                "Defragment the database: free pages count towards the quota.");
        if (database.Size > DefaultQuotaBytes / 10 * 9)
            findings.Notice(
                "size", directory.Database, $"its size is {ByteCounts.Format(database.Size)}; the default quota is 2 GiB", "Compact and defragment the database, or raise --quota-backend-bytes.");
    }
}
