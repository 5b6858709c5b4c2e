using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Raft;
using Tenet.Raft.Wire;
using Tenet.Server.Apply;
using Tenet.State.Backends;
using Tenet.State.Members;
using Tenet.State.Mvcc;
using Tenet.Wal;

namespace Tenet.Server.Startup;

/// <summary>Makes a cluster of one out of a member whose cluster is lost (docs/spec/consensus.md, 6.3.4).</summary>
/// <remarks>
/// No entry can raise the revision, so the result must not be reachable by a replay of the log. It is recorded as a Raft snapshot, behind a gap in the
/// log. New members get that snapshot, and the archive begins a new chain.
/// </remarks>
internal static class NewClusterForcing
{
    /// <summary>
    /// Changes the files, which the caller then recovers again. One commit of the database decides. After a crash before the log has the snapshot, a plain
    /// start refuses the directory, and a forced one does all this again.
    /// </summary>
    public static void Run(RecoveredMember member, MemberEnvironment environment)
    {
        Backend backend = member.Backend;
        MemberData data = EntryReplay.Open(backend, environment.Files, environment.Parallel ?? SequentialRunner.Instance);
        using MvccStore store = data.Store;
        Entry[] later = [.. member.Entries.Where(entry => member.HoldsLastApplied && entry.Index > backend.ConsistentIndex && !Removes(entry, member.MemberId))];
        EntryReplay.ApplyAll(data, later.Where(entry => entry.Index <= member.HardState.Commit));

        // A lost leader may have acknowledged these too. They reach the disk only with the commit that decides.
        foreach (Entry entry in later.Where(entry => entry.Index > member.HardState.Commit))
            EntryReplay.Apply(data, entry);
        ulong term = Math.Max(1, Math.Max(member.HardState.Term, backend.ConsistentTerm)) + 1;
        ulong index = Math.Max(member.LastIndex, backend.ConsistentIndex);
        foreach (MemberChange change in Changes(data.Members.Current, member.MemberId))
        {
            if (data.Applier.ApplyChange(new EntryId(term, ++index), change) is { } refused)
                throw new MemberStartException($"--force-new-cluster cannot make this member the only one: {refused.Message}. Restore a backup instead");
        }

        ConfState alone = new([member.MemberId]);
        data.Applier.RecordConfiguration(alone.Voters, [], [], [], autoLeave: false);
        RevisionJump.Raise(backend, store.CurrentRevision, RevisionJump.BumpOf(store.CurrentRevision, highest: 0, environment.Clock.GetUtcNow()), environment.Log);
        backend.SetLastApplied(new EntryId(term, ++index));
        backend.CommitNow();

        Snapshot snapshot = new(index, term, alone, V2StoreDocument.Write(data.Members.Current));
        member.SnapshotFiles.Save(snapshot);
        member.Log.SaveSnapshot(WalSnapshot.Of(snapshot));
        member.Log.Save(new HardState(term, 0, index), []);
        environment.Log.Info("forcing restart member", new LogField("local-member-id", member.MemberId), new LogField("commit-index", index));
    }

    /// <summary>An ID that was removed cannot come back.</summary>
    private static bool Removes(Entry entry, MemberId id) =>
        entry.Type == EntryType.ConfChange && RaftCodec.ReadConfChange(entry.Data) is { Type: ConfChangeType.RemoveNode } change && change.NodeId == id;

    private static IEnumerable<MemberChange> Changes(ClusterView cluster, MemberId id)
    {
        ClusterMember? self = cluster.Find(id);
        if (self is null)
            yield return new(MemberChangeKind.AddVoter, id, MemberJson.Write(new ClusterMember(id, [MemberOptions.DefaultPeerUrl], false, "", [])));
        else if (self.IsLearner)
            yield return new(MemberChangeKind.AddVoter, id, MemberJson.WritePromotion(id));
        foreach (ClusterMember other in cluster.Members.Where(other => other.Id != id))
            yield return new(MemberChangeKind.Remove, other.Id, default);
    }
}
