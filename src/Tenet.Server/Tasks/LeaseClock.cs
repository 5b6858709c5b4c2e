using Tenet.Foundation;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Loops;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.State.Apply;
using Tenet.State.Leases;
using Tenet.State.Mvcc;

namespace Tenet.Server.Tasks;

/// <summary>
/// Tracks lease expiry while this member leads, and revokes expired leases through the log, at a bounded rate (docs/spec/api.md, 2.4). The remaining
/// times are kept in <see cref="Lessor"/>; on other members they do not run down.
/// </summary>
internal sealed class LeaseClock(LocalMember member, Lessor lessor, Proposals proposals) : ITurn
{
    /// <summary>Revocations under way at once.</summary>
    private const int RevocationsMax = 16;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    private readonly int _expiredPerTurn = (int)(lessor.ExpiriesPerSecond * Interval.TotalSeconds);
    private readonly long _interval = member.Clock.TimestampsOf(Interval);
    private readonly Queue<(LeaseId Id, ulong Term)> _expired = new();
    private readonly List<Task<ApplyOutcome>> _revocations = [];
    private long _nextAt = member.Clock.GetTimestamp();

    public string Name => "leases";

    public long WakeAt => _expired.Count > 0 ? member.Clock.GetTimestamp() + _interval / 100 : _nextAt;

    /// <summary>
    /// The entry that opens a term has been applied, so all leases that the former leader granted are known. If this member leads, it promotes the
    /// lessor. Called on the apply loop.
    /// </summary>
    public void OnTermOpened(ulong term)
    {
        if (!Leads(term))
            return;
        lessor.Promote(member.Now, member.Options.ElectionTimeout);

        // Leadership may have been lost meanwhile, and its Demote may have come before this Promote. If this member already leads again in a later
        // term, the entry that opens that term promotes the lessor again.
        if (!Leads(term))
            lessor.Demote();
    }

    /// <summary>Demotes the lessor, because this member no longer leads. Called on the consensus loop.</summary>
    public void OnLeadershipLost() => lessor.Demote();

    public bool RunTurn()
    {
        bool worked = Revoke();
        long now = member.Clock.GetTimestamp();
        if (now < _nextAt)
            return worked;
        _nextAt = now + _interval;
        if (!member.State.IsLeader || member.Options.ReadOnly)
        {
            _expired.Clear();
            return worked;
        }

        // The term is read before the leases, so the lessor is primary for this term or a later one, never for an earlier one.
        ulong term = member.State.Term;
        TimeSpan time = member.Clock.GetElapsedTime(0, now);
        foreach (long id in lessor.ExpiredUpTo(time, _expiredPerTurn))
        {
            member.Metrics.LeaseExpired.Increment();
            _expired.Enqueue((new LeaseId(id), term));
        }

        IReadOnlyList<LeaseCheckpoint> checkpoints = lessor.DueCheckpoints(time);
        if (checkpoints.Count > 0)
            proposals.Submit(new InternalRaftRequest { LeaseCheckpoint = new LeaseCheckpointRequest { Checkpoints = { checkpoints } } }, null, leaderTerm: term);
        return Revoke() || worked;
    }

    private bool Leads(ulong term) => member.State.IsLeader && member.State.Term == term;

    private bool Revoke()
    {
        _revocations.RemoveAll(static revocation => revocation.IsCompleted);
        bool worked = false;
        while (_revocations.Count < RevocationsMax && _expired.TryDequeue(out (LeaseId Id, ulong Term) expired))
        {
            // If this fails, the lessor reports the lease again later. A deposed leader revokes nothing: its successor may have renewed the lease.
            InternalRaftRequest revoke = new() { LeaseRevoke = new LeaseRevokeRequest { ID = expired.Id } };
            Outcome<PendingRequest> submitted = proposals.Submit(revoke, null, leaderTerm: expired.Term);
            if (!submitted.IsRefused)
                _revocations.Add(submitted.Response.Task.AsTask());
            worked = true;
        }

        return worked;
    }
}
