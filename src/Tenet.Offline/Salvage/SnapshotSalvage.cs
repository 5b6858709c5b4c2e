using Tenet.Bolt.Inspection;
using Tenet.Foundation.Files;
using Tenet.Offline.Snapshots;
using Tenet.Server.Apply;
using Tenet.State.Apply;
using Tenet.State.Backends;
using Tenet.State.Mvcc;

namespace Tenet.Offline.Salvage;

/// <summary>Saves what is readable of a damaged member as a snapshot file (docs/spec/salvage.md). An object is for one run.</summary>
internal sealed class SnapshotSalvage(IFileSystem files, SalvageOptions options)
{
    private const int PagesShown = 20;

    private readonly SalvageReport _report = new();
    private readonly Doubts _doubts = new();
    private readonly string _work = Path.GetFullPath(options.Output) + ".salvaging";

    private string Database => Path.Combine(_work, "db");

    /// <exception cref="OfflineException">No snapshot was written.</exception>
    public SalvageReport Run()
    {
        if (files.FileExists(options.Output) || files.DirectoryExists(options.Output))
            throw new OfflineException($"{options.Output} exists, and is never overwritten. Move it away, or give another name");
        using SalvageSource source = new(files);
        source.Open(options);
        files.DeleteDirectory(_work);
        DurableDirectory.Create(files, _work);
        try
        {
            SalvagedSnapshot snapshot = new(files, _doubts, options, _report);
            string spoolPath = Path.Combine(_work, "spool");
            using (IFile spool = files.Open(spoolPath, FileOpenMode.CreateNew, FileAccess.ReadWrite))
                Build(source, new FoundHistory(source.Database, spool), snapshot);
            files.DeleteFile(spoolPath);
            snapshot.Write(Database);
            return _report;
        }
        catch (UnsupportedEntryException unknown)
        {
            throw new OfflineException($"{unknown.Message}. To salvage the database without its log, copy it elsewhere first", unknown);
        }
        catch (IOException failure) when (files.FreeBytes(_work) < CopySpace.WriteReserve)
        {
            throw new OfflineException($"{failure.Message}. The disk of {options.Output} is nearly full: write the snapshot to one with space for two databases beside it", failure);
        }
        finally
        {
            files.DeleteDirectory(_work);
        }
    }

    private static string Pages(SortedSet<ulong> pages) => string.Join(", ", pages.Take(PagesShown)) + (pages.Count > PagesShown ? $" and {pages.Count - PagesShown} more" : "");

    private void Build(SalvageSource source, FoundHistory history, SalvagedSnapshot snapshot)
    {
        FoundDatabase found = source.Database;
        PastEntries? past = source.OpenPast();
        history.Read(past?.RevisionAt(found.Applied.Index) ?? 0);
        if (source.TryConfirm(history))
            _report.Notes.Add("each record was compared with the checkpoint");
        bool isWhole = Enum.GetValues<Bucket>().Where(static bucket => bucket != Bucket.Key).Max(found.TrustOf) == Trust.Sound && history.IsWhole;
        if (found.File.Damaged.Count > 0)
            _report.Notes.Add($"IDs of the damaged pages of {source.DatabasePath}: {Pages(found.File.Damaged)}");
        if (found.File.Corrected.Count > 0)
            _report.Notes.Add($"IDs of the pages with one flipped bit, which their checksums have corrected: {Pages(found.File.Corrected)}");
        SalvagedKeys? keys = isWhole || !TryRebuild(source, history) ? Copy(source, history) : null;

        using Backend backend = Backend.Open(files, Database, new BackendOptions());
        MemberData data = EntryReplay.Open(backend, files, SequentialRunner.Instance);
        using MvccStore store = data.Store;
        keys?.DoubtOlder(data, past);
        _doubts.Leases.UnionWith(_doubts.StandInLeases.Where(lease => data.Lessor.KeysOf(lease).All(key => _doubts.Keys.Contains(key.ToArray()))));
        ApplyLog(source, data, past?.Last ?? 0);
        snapshot.Settle(data);
    }

    private bool TryRebuild(SalvageSource source, FoundHistory history)
    {
        if (source.Log is not { Problem: null } || !LogRebuild.TryRun(files, new MemberLog(files, source.LogDirectory!, default), source.Database.Applied, history, Database))
            return false;
        _report.Notes.Add("the log still has every entry of the cluster, so the data was made again from it");
        return true;
    }

    private SalvagedKeys Copy(SalvageSource source, FoundHistory history)
    {
        FoundDatabase found = source.Database;
        if (found.Trust == Trust.Damaged && history.Records.Count == 0)
            throw new OfflineException($"{source.DatabasePath} has no readable record, and no log has all entries of the cluster. Restore a backup");
        _doubts.OfRoot = found.Trust != Trust.Sound;
        if (_doubts.OfRoot)
            _report.Warnings.Add("no checksum confirms the root of the database: etcd wrote it, or it is damaged. Cannot tell whether any key, lease, user or quota is right");
        SalvagedKeys keys = new(found, history, _doubts);
        keys.Write(files, Database);
        using Backend backend = Backend.Open(files, Database, new BackendOptions());
        SalvagedBuckets buckets = new(found, backend, _doubts, _report);
        buckets.Copy();
        if (_doubts.LacksLeases || _doubts.LacksHistory)
            buckets.ReplaceLeases(keys.Leases());
        return keys;
    }

    private void ApplyLog(SalvageSource source, MemberData data, ulong lastKnown)
    {
        ulong stored = data.Backend.ConsistentIndex;
        if (source.Log is not { } log)
        {
            if (!source.Database.IsNewest)
                DoubtEnd("the last commit of the database may be lost, and there is no log");
            else if (!source.IsSnapshot)
                _report.Warnings.Add(LogCatchUp.WithoutLog(source.DatabasePath, stored, "--wal-dir"));
            return;
        }

        if (log.IsOfAnother(data.Members.Current) || (stored == 0 && (_doubts.OfRoot || log.BeginsWithRestore)))
        {
            DoubtEnd($"nothing shows that the log in {source.LogDirectory} continues this database");
            return;
        }

        ulong reached = new DoubtfulReplay(data, _doubts).Run(log);
        if (reached > stored)
            _report.Notes.Add($"the entries {stored + 1} to {reached} were applied from {source.LogDirectory}");
        if (log.Problem is { } problem)
            DoubtEnd(problem);
        else if (lastKnown > log.Last)
            DoubtEnd($"the log ends at entry {log.Last}, but the member had applied entry {lastKnown}");
        else if (!log.IsOnlyVoter(data.Members.Current))
            _report.Warnings.Add($"this is the state after entry {reached}. The cluster had other voters, which may have later writes");
    }

    private void DoubtEnd(string reason)
    {
        _doubts.OfEnd = true;
        _report.Warnings.Add($"{reason}. Cannot tell what later writes have changed");
    }
}
