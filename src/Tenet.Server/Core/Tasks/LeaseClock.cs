using Tenet.Foundation;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Loops;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.State.Leases;

namespace Tenet.Server.Tasks;

/// <summary>
/// Tracks lease expiry while this member leads, and revokes expired leases through the log (docs/spec/api.md, 2.4). The remaining
/// times are kept in <see cref="Lessor"/>; on other members they do not run down.
/// </summary>
internal sealed class LeaseClock(LocalMember member, EngineState state, Lessor lessor, Proposals proposals) : ITurn
{
    /// <summary>How often a turn asks the lessor for expired leases. Compaction and other tasks share the thread.</summary>
    private const int StepsPerTurn = 8;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <summary>The time between two turns while leases wait. It leaves the lessor's lock and the processors to others.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(1);

    private readonly long _interval = member.Clock.TimestampsOf(Interval);
    private readonly long _pause = member.Clock.TimestampsOf(Pause);
    private readonly RevocationQueue _waiting = new();
    private readonly Revocations _revocations = new(member.Clock, member.Metrics, state, lessor, proposals);
    private readonly List<ExpiredLease> _found = [];
    private long _nextAt = member.Clock.GetTimestamp();
    private ulong _term;
    private bool _moreAreDue;

    public string Name => "leases";

    public long WakeAt => HasWork ? member.Clock.GetTimestamp() + _pause : _nextAt;

    private bool HasWork => _moreAreDue || _waiting.Count > 0;

    /// <summary>
    /// How long a former leader may go on renewing (docs/adr/0003). One that asks no majority does so until its second check of the quorum, and
    /// that tick may be late.
    /// </summary>
    private TimeSpan Extension => state.FormerLeaderMayRenew
        ? 2 * member.Options.ElectionTimeout + member.Options.HeartbeatInterval
        : member.Options.ElectionTimeout;

    /// <summary>
    /// The entry that opens a term has been applied, so all leases that the former leader granted are known. If this member leads, it promotes the
    /// lessor. Called on the apply loop.
    /// </summary>
    public void OnTermOpened(ulong term)
    {
        if (!Leads(term))
            return;
        lessor.Promote(state.LeaseTime.Read(member.Clock), Extension);

        // Leadership may have been lost meanwhile, and its Demote may have come before this Promote. If this member already leads again in a later
        // term, the entry that opens that term promotes the lessor again.
        if (!Leads(term))
            lessor.Demote();
    }

    /// <summary>Demotes the lessor, because this member no longer leads. Called on the consensus loop.</summary>
    public void OnLeadershipLost() => lessor.Demote();

    /// <summary>True if a lease that has expired waits for a turn. Any thread.</summary>
    public bool IsOverdue() => !member.Options.ReadOnly && lessor.HasExpired(state.LeaseTime.Read(member.Clock));

    public bool RunTurn()
    {
        long now = member.Clock.GetTimestamp();
        bool isTime = now >= _nextAt;
        if (isTime)
            _nextAt = now + _interval;
        else if (!HasWork)
            return false;
        state.LeaseExpiry.OnTurn();

        // The term is read before the leases, so the lessor is primary for this term or a later one, never for an earlier one.
        ulong term = state.Term;
        bool revokes = Leads(term) && !member.Options.ReadOnly;
        if (!revokes || term != _term)
            Forget(term);
        if (!revokes)
            return false;

        TimeSpan time = state.LeaseTime.Read(member.Clock);
        Collect(time);
        if (isTime)
            ProposeCheckpoints(term, time);
        return _revocations.Propose(_waiting, term, time);
    }

    private void ProposeCheckpoints(ulong term, TimeSpan now)
    {
        state.IsProposingCheckpoints = true;
        if (lessor.DueCheckpoints(now) is { Count: > 0 } checkpoints)
            proposals.Submit(new InternalRaftRequest { LeaseCheckpoint = new LeaseCheckpointRequest { Checkpoints = { checkpoints } } }, null, leaderTerm: term);
        state.IsProposingCheckpoints = false;
    }

    private bool Leads(ulong term) => state.IsLeader && state.Term == term;

    /// <summary>What expired in another term does not count: the leader in between may have renewed it.</summary>
    private void Forget(ulong term)
    {
        _term = term;
        _moreAreDue = false;
        _waiting.Clear();
        _revocations.Forget();
    }

    /// <summary>Takes expired leases whether or not they can be revoked yet, so that one that expired behind many others gets its turn.</summary>
    private void Collect(TimeSpan now)
    {
        _moreAreDue = true;
        for (int step = 0; step < StepsPerTurn && _moreAreDue; step++)
        {
            _moreAreDue = lessor.TakeExpired(now, _found);
            foreach (ExpiredLease lease in _found)
                _waiting.Add(lease);
            _found.Clear();
        }
    }
}
