using Microsoft.Extensions.Logging;
using Tenet.Client.Calls;
using Tenet.Client.Routing;

namespace Tenet.Client;

/// <summary>
/// Decides when and where the leases of a client are renewed: each after a third of its TTL, together with those that are nearly due. It has
/// a thread while there are leases, and so has each <see cref="RenewalRound"/>. A blocked thread pool therefore costs no lease.
/// </summary>
/// <remarks>A late renewal is also sent to the next endpoint, while the first round goes on waiting. Either answer counts.</remarks>
internal sealed class KeepAliveLoop : IDisposable
{
    private const int RoundsMax = 64;
    private const long SleepMillisecondsMax = 10_000;
    private const long HedgeMillisecondsMax = 2000;
    private const long HedgedRoundMillisecondsMax = 10_000;

    private readonly ClientInvoker _invoker;
    private readonly ILogger _log;
    private readonly object _monitor = new();
    private readonly Dictionary<long, KeptLease> _leases = [];
    private Task _lastRevocation = Task.CompletedTask;
    private long _wakeAt = long.MaxValue;
    private bool _isWoken;
    private bool _runs;
    private bool _isDisposed;

    public KeepAliveLoop(ClientInvoker invoker, ClusterHistory history, ILogger log)
    {
        (_invoker, _log) = (invoker, log);
        history.EpochEnded += Wake;
    }

    /// <summary>Starts to keep a lease alive.</summary>
    /// <exception cref="InvalidOperationException">The lease is kept alive already.</exception>
    public KeptLease Keep(LeaseOrigin origin, Leases leases)
    {
        lock (_monitor)
        {
            if (_isDisposed)
                throw FailureKinds.Disposed();
            if (_leases.ContainsKey(origin.Grant.Id))
                throw new InvalidOperationException($"lease {origin.Grant.Id:x} is kept alive already");
            KeptLease lease = new(origin, this, leases, _invoker.Time, _log);
            _leases.Add(lease.Id, lease);
            if (!_runs)
                new Thread(Run) { IsBackground = true, Name = "Tenet renewals" }.UnsafeStart();
            _runs = true;
            if (lease.NextCheck < _wakeAt || lease.Epoch.HasEnded)
                Wake();
            return lease;
        }
    }

    public void Forget(KeptLease lease)
    {
        lock (_monitor)
        {
            if (_leases.TryGetValue(lease.Id, out KeptLease? known) && known == lease)
                _leases.Remove(lease.Id);
        }
    }

    /// <summary>Starts a revocation that awaits the one before, so that thousands of lost leases do not all retry during an outage.</summary>
    public void RevokeLater(Func<Task, Task> revoke)
    {
        lock (_monitor)
        {
            Task before = _lastRevocation;
            _lastRevocation = Task.Run(() => revoke(before));
        }
    }

    public void Dispose()
    {
        KeptLease[] leases;
        lock (_monitor)
            (_isDisposed, leases) = (true, [.. _leases.Values]);
        foreach (KeptLease lease in leases)
            lease.Lose("the client was closed");
        Wake();
    }

    private void Wake()
    {
        lock (_monitor)
        {
            _isWoken = true;
            Monitor.Pulse(_monitor);
        }
    }

    private void Run()
    {
        using RenewalEndpoints endpoints = new(_invoker.Pool);
        List<RenewalRound> rounds = [];
        while (LeasesOrStop() is { } leases)
        {
            long now = _invoker.Time.Milliseconds();
            foreach (KeptLease lease in leases.Where(static lease => lease.Epoch.HasEnded))
                lease.Lose($"{lease.Epoch.End}");
            rounds.RemoveAll(round => round.TryFinish(now));
            if (leases.Any(lease => lease.NextCheck <= now))
                StartRounds([.. leases.Where(lease => lease.IsNearlyDue(now))], endpoints, rounds, now);
            IEnumerable<long> renewals = rounds.Count < RoundsMax ? leases.Select(static lease => lease.NextCheck) : [];
            SleepUntil(renewals.Concat(rounds.Select(static round => round.Deadline)).Append(now + SleepMillisecondsMax).Min());
        }

        rounds.ForEach(static round => round.Dispose());
    }

    private KeptLease[]? LeasesOrStop()
    {
        lock (_monitor)
        {
            (_isWoken, _wakeAt, _runs) = (false, long.MaxValue, _leases.Count > 0);
            return _runs ? [.. _leases.Values] : null;
        }
    }

    private void StartRounds(KeptLease[] due, RenewalEndpoints endpoints, List<RenewalRound> rounds, long now)
    {
        (RoutedEndpoint endpoint, BlockingChannel channel) = endpoints.Choose(due);
        bool hedges = _invoker.Pool.Count > 1;

        // A refusal ends the stream, so leases that were refused before go last.
        foreach (KeptLease[] leases in due.OrderBy(static lease => lease.WasRefused).Chunk(RenewalRound.LeasesMax).Take(RoundsMax - rounds.Count))
        {
            long third = leases.Min(static lease => lease.Third);
            long deadline = now + (hedges ? Math.Min(third, HedgedRoundMillisecondsMax) : third);
            long repeatAt = hedges ? now + Math.Min(third / 3, HedgeMillisecondsMax) : deadline;
            foreach (KeptLease lease in leases)
                lease.Sent(endpoint, now, repeatAt);
            RenewalRound round = new(_invoker, endpoint, channel, leases, _log) { SentAt = now, Deadline = deadline };
            rounds.Add(round);
            round.Start(Wake);
        }
    }

    private void SleepUntil(long until)
    {
        TimeProvider time = _invoker.Time;
        TimeSpan left = TimeSpan.FromMilliseconds(Math.Max(1, until - time.Milliseconds()));

        // The monitor sleeps in real time. Another clock may jump, and only its own timer notices that.
        using ITimer? timer = time == TimeProvider.System ? null : time.CreateTimer(_ => Wake(), null, left, Timeout.InfiniteTimeSpan);
        lock (_monitor)
        {
            _wakeAt = until;
            if (!_isWoken && time.Milliseconds() < until)
                Monitor.Wait(_monitor, left);
        }
    }
}
