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
/// Counts the time of leases while this member leads, and revokes those that have run out through the log, at a bounded rate
/// (docs/spec/api.md, 2.4). The count itself is in <see cref="Lessor"/>; on other members it stands still.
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
    /// The entry that opens a term has been applied, so all leases that the former leader granted are known: if this member leads, it counts
    /// from now on. Apply loop.
    /// </summary>
    public void OnTermOpened(ulong term)
    {
        if (!Leads(term))
            return;
        lessor.Promote(member.Now, member.Options.ElectionTimeout);

        // Leadership may have gone while the leases were being counted; its loss told the lessor before it was promoted. Should this
        // member lead again by now, in another term, the entry that opens that one promotes the lessor again.
        if (!Leads(term))
            lessor.Demote();
    }

    /// <summary>This member does not lead any more: it stops counting. Consensus loop.</summary>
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

        // Read before the leases: the lessor counts for this term or a later one, never for an earlier one.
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
            // One that fails is handed out again later. A leader that was deposed meanwhile revokes nothing: its successor may have renewed it.
            InternalRaftRequest revoke = new() { LeaseRevoke = new LeaseRevokeRequest { ID = expired.Id } };
            Outcome<PendingRequest> submitted = proposals.Submit(revoke, null, leaderTerm: expired.Term);
            if (!submitted.IsRefused)
                _revocations.Add(submitted.Response.Task.AsTask());
            worked = true;
        }

        return worked;
    }
}
