using Tenet.Foundation;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.Server.Telemetry;
using Tenet.State.Leases;
using Tenet.State.Mvcc;

namespace Tenet.Server.Tasks;

/// <summary>
/// Revokes expired leases in batches. A batch is proposed when the one before it has been applied, so the apply loop sets the pace, and another write
/// waits for one batch at most. The size of a batch counts its leases and their keys.
/// </summary>
internal sealed class Revocations(TimeProvider clock, MemberMetrics metrics, IEngineView state, Lessor lessor, Proposals proposals)
{
    private const int SizeMin = 32;

    /// <summary>Far below <see cref="Admission.ApplyLagMax"/>, where the writes of clients are refused.</summary>
    private const int SizeMax = 1_024;

    /// <summary>How long a batch may keep the apply loop busy. The time for disks and peers does not count: smaller batches would not shorten it.</summary>
    private static readonly TimeSpan ApplyTimeMax = TimeSpan.FromMilliseconds(10);

    private readonly long _applyTimeMax = clock.TimestampsOf(ApplyTimeMax);
    private readonly List<PendingRequest> _proposed = [];
    private readonly List<ExpiredLease> _batch = [];
    private int _size = SizeMin;

    /// <summary>Stops waiting for the batch that is under way.</summary>
    public void Forget() => _proposed.Clear();

    /// <summary>Proposes the next batch, unless one is under way.</summary>
    /// <returns>Whether anything was proposed.</returns>
    public bool Propose(RevocationQueue waiting, ulong term, TimeSpan now)
    {
        if (!_proposed.TrueForAll(static request => request.Task.IsCompleted))
            return false;
        Resize();
        _proposed.Clear();
        Fill(waiting, now);
        foreach (ExpiredLease lease in _batch)
        {
            // If this fails later, the lessor reports the lease again. A deposed leader revokes nothing: its successor may have renewed the lease.
            InternalRaftRequest revoke = new() { LeaseRevoke = new LeaseRevokeRequest { ID = lease.Id } };
            Outcome<PendingRequest> submitted = proposals.Submit(revoke, null, leaderTerm: term);
            if (submitted.IsRefused)
            {
                waiting.Add(lease);
                continue;
            }

            metrics.LeaseExpired.Increment();
            _proposed.Add(submitted.Response);
        }

        return _proposed.Count > 0;
    }

    private void Resize()
    {
        long took = _proposed.Sum(static request => request.AppliedAt - request.ApplyStartedAt);
        if (state.CommittedIndex > state.AppliedIndex + Admission.ApplyLagMax / 2)
            _size = SizeMin;
        else if (took > _applyTimeMax)
            _size = Math.Max(SizeMin, _size / 2);
        else if (took < _applyTimeMax / 2 && _proposed.Count > 0)
            _size = Math.Min(SizeMax, _size * 2);
    }

    private void Fill(RevocationQueue waiting, TimeSpan now)
    {
        _batch.Clear();
        for (int remaining = _size; remaining > 0 && waiting.TryTake(out long id); remaining--)
        {
            // While the lease waited, a client may have revoked it and granted its ID again.
            if (lessor.IfExpired(id, now) is not { } lease)
                continue;
            _batch.Add(lease);
            remaining -= lease.KeyCount;
        }

        // Where all fit into one batch, watchers see leases end in the order in which they expired.
        _batch.Sort(static (x, y) => (x.Expiry, x.Id.Value).CompareTo((y.Expiry, y.Id.Value)));
    }
}
