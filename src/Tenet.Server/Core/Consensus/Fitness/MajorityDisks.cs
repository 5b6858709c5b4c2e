using Tenet.Foundation.Logging;
using Tenet.Raft;
using Tenet.Server.Messages;

namespace Tenet.Server.Consensus;

/// <summary>
/// Learns whether the disks of a majority have space. The leader works that out from its followers' reports, and says it in each heartbeat. What was
/// said last holds through an election. A leader that says nothing, such as etcd, has not told of any shortage.
/// </summary>
/// <remarks>Belongs to the consensus loop.</remarks>
internal sealed class MajorityDisks(LocalMember member, EngineState state, RaftNode node, Followers followers)
{
    private DiskFitness _fitness = DiskFitness.Unmeasured;
    private long? _majority;

    /// <summary>What this leader tells its followers; null while it cannot tell.</summary>
    public long? Verdict { get; private set; }

    public bool HasNews => node.Role == RaftRole.Leader && Verdict != DiskFitness.AmpleBytes;

    public Heartbeat AddTo(Heartbeat heartbeat) => heartbeat with { SpareBytes = DiskFitness.Encode(Verdict), IsSpareUnknown = Verdict is null };

    /// <summary>After Raft has stepped it.</summary>
    public void OnHeartbeat(Heartbeat heartbeat)
    {
        if (heartbeat.Term == node.Term && !heartbeat.IsSpareUnknown)
            _majority = DiskFitness.Decode(heartbeat.SpareBytes);
    }

    /// <summary>Once for each tick.</summary>
    public DiskFitness Measure(ConfState members)
    {
        long own = state.SpareBytes;
        Verdict = node.Role == RaftRole.Leader ? Judge(members.Voters, own) : null;
        _majority = Verdict ?? _majority;
        if ((own == 0) != (_fitness.Own == 0))
            Tell(isFull: own == 0);
        return _fitness = new DiskFitness(own, _majority, members.Voters.Count, members.Voters.Contains(node.Id));
    }

    private static long OfMajority(IEnumerable<long> voters, int count) => voters.OrderDescending().ElementAtOrDefault(count / 2);

    /// <summary>The result is known only if the followers that have not answered could not change it.</summary>
    private long? Judge(IReadOnlyList<ulong> voters, long own)
    {
        long?[] known = [.. voters.Select(id => id == node.Id ? own : followers.SpareBytesOf(id))];
        long least = OfMajority(known.Select(static bytes => bytes ?? 0), known.Length);
        long most = OfMajority(known.Select(static bytes => bytes ?? DiskFitness.AmpleBytes), known.Length);
        return least == most ? least : null;
    }

    private void Tell(bool isFull)
    {
        if (isFull)
            member.Log.Warn(DiskFitness.FullReason, member.IdField, new LogField("advice", "delete other files or enlarge the disk; 'tenetctl usage' at this member shows what takes it"));
        else
            member.Log.Info("the disk of this member has space again", member.IdField);
    }
}
