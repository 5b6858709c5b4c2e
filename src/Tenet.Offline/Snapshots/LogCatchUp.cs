using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Server.Apply;
using Tenet.State.Apply;
using Tenet.State.Backends;
using Tenet.State.Members;

namespace Tenet.Offline.Snapshots;

/// <summary>Gives the copy of a member's database the writes that only its log has, or says what stays out (docs/spec/storage.md, 7.3).</summary>
/// <param name="files">The disk.</param>
/// <param name="log">Gets what is applied and what is left out.</param>
/// <param name="copy">The copy.</param>
/// <param name="copyFrom">Makes the copy again from another file.</param>
internal sealed class LogCatchUp(IFileSystem files, ILog log, string copy, Action<string> copyFrom)
{
    /// <summary>What to say about a member's database without its log.</summary>
    public static string WithoutLog(string database, ulong applied, string flag) =>
        $"{database} has no write-ahead log beside it, so all writes after its entry {applied} are left out. Unless the member had stopped in order, "
        + $"those can be the acknowledged writes of its last 10 s. If the log exists, give its directory as {flag}";

    /// <exception cref="OfflineException">The log that was named does not exist, or an entry cannot be applied.</exception>
    public void Run(string source, string namedLog)
    {
        string? directory = DataDirectory.LogOf(files, source, namedLog);
        if (directory is null)
        {
            log.Warn(WithoutLog(source, Read().Applied.Index, "--source-wal-dir"));
            return;
        }

        if (IsInUse(source))
            log.Warn("the member still runs, so its writes from now on are left out, and the copy of its file may be torn. Stop it first, or use 'tenetctl snapshot save'");
        Apply(source, directory);
    }

    private void Apply(string source, string directory)
    {
        (EntryId applied, ClusterView cluster) = Read();
        MemberLog entries = new(files, directory, applied);
        if (entries.ReceivedIn(Path.GetDirectoryName(Path.GetFullPath(source))!, applied.Index) is { } received && received != source)
        {
            log.Info("taking the newer database that the member had received", new LogField("path", received));
            copyFrom(received);
            Apply(received, directory);
            return;
        }

        if (entries.IsOfAnother(cluster))
        {
            log.Warn($"the log in {directory} is of a member that the database does not know, so all writes after entry {applied.Index} are left out");
            return;
        }

        ulong reached = entries.Last > applied.Index ? Replay(entries) : applied.Index;
        if (reached > applied.Index)
            log.Info($"applied the entries {applied.Index + 1} to {reached} from {directory}. Restore every member from this same database and log, or their data will differ");
        if (entries.Problem is { } problem)
            log.Warn($"{problem}, so all writes after entry {reached} are left out");
        else if (reached < entries.Last)
            log.Warn($"the entries {reached + 1} to {entries.Last} are left out, because the log does not show them as committed. Another member may have acknowledged them");
    }

    private ulong Replay(MemberLog entries)
    {
        try
        {
            return EntryReplay.ApplyLog(files, copy, entries.Entries, entries.IsCommitted).Index;
        }
        catch (UnsupportedEntryException unknown)
        {
            throw new OfflineException($"{unknown.Message}. To restore the database without its log, copy it elsewhere first", unknown);
        }
    }

    private (EntryId Applied, ClusterView Cluster) Read()
    {
        using Backend backend = Backend.Open(files, copy, new BackendOptions { ReadOnly = true });
        return (backend.LastApplied, new MemberStore(backend).Current);
    }

    private bool IsInUse(string source)
    {
        using IFile file = files.Open(source, FileOpenMode.Existing, FileAccess.Read);
        return !file.TryLock(FileLockKind.Flock, exclusive: false);
    }
}
