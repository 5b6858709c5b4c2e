using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Raft;
using Tenet.Raft.Wire;
using Tenet.State.Members;
using Tenet.Wal;

namespace Tenet.Server.Startup;

/// <summary>
/// Makes a cluster of one out of a member whose cluster is lost (docs/spec/consensus.md, 6.3.4): what was not committed is dropped, and
/// committed changes that remove everybody else are appended.
/// </summary>
internal sealed class NewClusterForcing(MemberId memberId, WalSnapshot from, ILog log)
{
    /// <summary>Appends the changes to the log and to the entries.</summary>
    /// <returns>The hard state to begin with: everything in the log is committed.</returns>
    public HardState Force(WriteAheadLog wal, HardState hardState, List<Entry> entries, ulong consistentIndex)
    {
        // The commit index on disk may lie behind what the backend holds already.
        ulong commit = LastCommitted(entries, Math.Max(hardState.Commit, consistentIndex));
        entries.RemoveAll(entry => entry.Index > commit);
        ulong last = entries.Count > 0 ? entries[^1].Index : from.Index;
        List<Entry> changes = new();
        foreach (ConfChange change in Changes(Members(entries)))
        {
            last++;
            changes.Add(new Entry(hardState.Term, last, EntryType.ConfChange, RaftCodec.ToBytes(change)));
        }

        wal.Save(null, changes);
        entries.AddRange(changes);
        log.Info(
            "forcing restart member",
            new LogField("local-member-id", memberId),
            new LogField("commit-index", last));
        return hardState with { Commit = last };
    }

    /// <summary>
    /// The commit index is not synced. The only voter has committed all that it has stored, though, and may have acknowledged it: a forced member that
    /// crashes is often restarted with the flag still set.
    /// </summary>
    private ulong LastCommitted(List<Entry> entries, ulong known)
    {
        ulong[] voters = [.. Members(entries.FindAll(entry => entry.Index <= known)).Where(static member => !member.Value).Select(static member => member.Key)];
        if (voters is not [var only] || only != memberId)
            return known;
        return entries.SkipWhile(entry => entry.Index <= known).TakeWhile(static entry => entry.Type == EntryType.Normal).Select(static entry => entry.Index).LastOrDefault(known);
    }

    /// <summary>The IDs of all members, each with whether it is a learner.</summary>
    private SortedDictionary<ulong, bool> Members(List<Entry> entries)
    {
        SortedDictionary<ulong, bool> ids = new();
        ConfState confState = from.ConfState ?? ConfState.Empty;
        foreach (ulong id in confState.Voters.Concat(confState.Learners))
            ids[id] = confState.Learners.Contains(id);

        foreach (Entry entry in entries)
        {
            if (entry.Type != EntryType.ConfChange)
                continue;
            ConfChange change = RaftCodec.ReadConfChange(entry.Data);
            if (change.Type == ConfChangeType.AddNode)
                ids[change.NodeId] = false;
            else if (change.Type == ConfChangeType.AddLearnerNode)
                ids.TryAdd(change.NodeId, true);
            else if (change.Type == ConfChangeType.RemoveNode)
                ids.Remove(change.NodeId);
        }

        return ids;
    }

    private IEnumerable<ConfChange> Changes(SortedDictionary<ulong, bool> ids)
    {
        if (!ids.TryGetValue(memberId, out bool isLearner))
        {
            byte[] context = MemberJson.Write(new ClusterMember(memberId, [MemberOptions.DefaultPeerUrl], false, "", []));
            yield return new ConfChange(null, ConfChangeType.AddNode, memberId, context);
        }

        // Raft must have a voter after every change.
        if (isLearner)
            yield return new ConfChange(null, ConfChangeType.AddNode, memberId, MemberJson.WritePromotion(memberId));
        foreach (ulong id in ids.Keys)
        {
            if (id != memberId)
                yield return new ConfChange(null, ConfChangeType.RemoveNode, id, default);
        }
    }
}
