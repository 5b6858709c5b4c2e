using System.Text;
using Tenet.Foundation.Files;
using Tenet.Foundation.Hashes;
using Tenet.Foundation.Logging;
using Tenet.Offline.Snapshots;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Apply;
using Tenet.Server.Startup;
using Tenet.State.Backends;
using Tenet.State.Leases;
using Tenet.State.Mvcc;

namespace Tenet.Offline.Salvage;

/// <summary>Takes what is doubtful out of the salvaged state, and makes a snapshot file of the rest.</summary>
internal sealed class SalvagedSnapshot(IFileSystem files, Doubts doubts, SalvageOptions options, SalvageReport report)
{
    private const int KeysOfRevision = 64;

    private string? _password;

    /// <summary>Judges the state after the last entry.</summary>
    public void Settle(MemberData data)
    {
        MvccStore store = data.Store;
        if (doubts.OfEverything)
            doubts.Keys.UnionWith(KeySpan.All.In(store).Select(static found => found.Key));
        foreach (byte[] key in doubts.Keys)
            (store.TryGetAt(key, store.CurrentRevision, out _) ? report.Doubtful : report.Lost).Add(key);
        report.HasUnnamed = doubts.HasUnnamed || doubts.OfEverything;
        if (!options.KeepsDoubtfulKeys)
            Change(data.Backend, store, report.Doubtful, static (write, key) => write.DeleteRange(key, []));
        foreach (long lease in doubts.StandInLeases.Where(lease => data.Lessor.KeysOf(lease).Count > 0))
            report.Warnings.Add($"the TTL of lease {lease:x16} is lost, and is now one hour. 'tenetctl lease timetolive --keys {lease:x16}' shows the keys that end with it");
        if (data.Alarms.IsRaised(AlarmType.Corrupt))
            report.Warnings.Add("the cluster had a CORRUPT alarm, so this member's data may differ from that of the others");
        report.SavedKeys = KeySpan.All.In(store).LongCount();
        report.Revision = store.CurrentRevision;
        _password = new SalvagedUsers(data.Backend, doubts, options, report).Close();
        data.Applier.RecordConfiguration(data.Members.Current.Voters, data.Members.Current.Learners, [], [], autoLeave: false);
        data.Backend.CommitNow();
    }

    /// <summary>The snapshot gets its name only when it is durable and has been read back.</summary>
    public void Write(string database)
    {
        if (doubts.LacksHistory || doubts.IsRevisionOff || !report.IsComplete)
            RaiseRevision(database);
        new RestoreCleanup(files, NoLog.Instance).Run(database, isMarkedCompacted: true);
        string draft = database + ".snapshot";
        WriteImage(database, draft);
        new SnapshotStatusReader(files, TimeSpan.Zero).Read(draft);
        if (_password is not null)
            WholeFile.Write(files, Path.GetFullPath(options.PasswordPath), Encoding.ASCII.GetBytes(_password + "\n"));
        DurableName.Rename(files, draft, Path.GetFullPath(options.Output));
    }

    private static void Change(Backend backend, MvccStore store, IEnumerable<byte[]> keys, Action<MvccWrite, byte[]> change)
    {
        foreach (byte[][] part in keys.Chunk(KeysOfRevision))
        {
            using (MvccWrite write = store.BeginWrite())
                Array.ForEach(part, key => change(write, key));
            if (backend.WantsCommit)
                backend.CommitNow();
        }
    }

    /// <summary>
    /// Clients have seen what the snapshot lacks, so every watcher must read again. A key whose revision may be wrong gets one that nobody has seen,
    /// or a client's comparison could take it for another value.
    /// </summary>
    private void RaiseRevision(string database)
    {
        using Backend backend = Backend.Open(files, database, new BackendOptions());
        RevisionJump.Raise(backend, report.Revision, RevisionJump.Step, NoLog.Instance);
        backend.CommitNow();
        using MvccStore store = MvccStore.Restore(backend, new Lessor(backend, new LessorOptions()), SequentialRunner.Instance);
        doubts.Inexact.UnionWith(report.Doubtful);
        Change(backend, store, doubts.Inexact, (write, key) =>
        {
            if (store.TryGetAt(key, store.CurrentRevision, out ReadOnlyMemory<byte> record) && KeyValueRecord.TryRead(record.Span, out KeyValueFields fields))
                write.Put(key, fields.Value, fields.Lease);
        });
        store.StartCompaction(store.CurrentRevision);
        backend.CommitNow();
        report.Revision = store.CurrentRevision;
        report.Notes.Add("the revision is raised and the history is compacted, so that watchers read everything again");
    }

    private void WriteImage(string database, string path)
    {
        using Backend backend = Backend.Open(files, database, new BackendOptions());
        using BackendImage image = backend.OpenImage();
        using IFile file = files.Open(path, FileOpenMode.CreateNew, FileAccess.ReadWrite);
        using FileDigest sha256 = new();
        byte[] piece = new byte[1 << 16];
        for (long at = 0; image.Read(piece) is var count and > 0; at += count)
        {
            sha256.Append(piece.AsSpan(0, count));
            file.Write(piece.AsSpan(0, count), at);
        }

        file.Write(sha256.Finish(), image.Length);
        file.Sync();
    }
}
