using Microsoft.Extensions.Logging;
using Tenet.Client.Calls;

namespace Tenet.Client.Routing;

/// <summary>
/// The endpoints of a cluster. Calls go in turn to those that are ready: connected, heard within the last second, without a failure, and
/// part of the cluster that the client follows. <see cref="EndpointProbes"/> makes the others ready again.
/// </summary>
internal sealed class EndpointPool
{
    /// <summary>An endpoint that has sent nothing for longer may be frozen.</summary>
    public const long QuietMillisecondsMax = 1000;

    /// <summary>In an ordered pool, the next endpoint is probed too when a probe has taken this long.</summary>
    private static readonly TimeSpan s_headStart = TimeSpan.FromMilliseconds(400);

    private readonly ChannelOptions _options;
    private readonly ILogger _log;
    private readonly EndpointProbes _probes;
    private readonly Lock _replacing = new();
    private volatile RoutedEndpoint[] _asked;

    /// <summary>Includes endpoints that were removed: they may have open calls, and they may be added again.</summary>
    private volatile RoutedEndpoint[] _all;
    private uint _next;

    public EndpointPool(RoutedEndpoint[] endpoints, EndpointProbes probes, ChannelOptions options, ILogger log)
    {
        (_probes, _options, _log) = (probes, options, log);
        _all = _asked = endpoints;
        Tickets = new WriteTickets(this, probes.Limit, options.Time);
        // Clients that start at the same time should not all begin with the first endpoint.
        _next = (uint)Random.Shared.Next(_asked.Length);
    }

    public int Count => _asked.Length;

    public WriteTickets Tickets { get; }

    /// <summary>True if calls go to the first endpoint that is ready. A new connection must then show a quorum, because not every write can be repeated elsewhere.</summary>
    public bool IsOrdered { get; init; }

    /// <summary>Keeps the endpoints up to date; null if they are not updated automatically.</summary>
    public EndpointSource? Source { get; set; }

    /// <summary>The history that calls follow; null if they take the answers of any cluster.</summary>
    public ClusterHistory? History { get; set; }

    /// <summary>True if no endpoint has answered since its last failure.</summary>
    public bool IsUnreachable => _asked.All(static one => one.IsFailing);

    /// <summary>Why an endpoint cannot be used; null if none has failed. A member's own answer says more than a failed connection.</summary>
    public CallException? Problem => _asked.Select(static one => one.LastFailure).OfType<CallException>().MinBy(static failure => failure.NeverSent);

    /// <summary>The names of the endpoints that calls use now.</summary>
    public IReadOnlyList<string> Endpoints => [.. _asked.Select(static one => one.Channel.Endpoint)];

    /// <summary>The endpoints that calls use now.</summary>
    public IReadOnlyList<RoutedEndpoint> InUse => _asked;

    /// <summary>All endpoints that were ever used.</summary>
    public IReadOnlyList<RoutedEndpoint> All => _all;

    /// <summary>Completes when it is worth looking for an endpoint again.</summary>
    public Task Changed => _probes.Changed;

    /// <summary>Replaces the endpoints. Known endpoints keep their connections.</summary>
    /// <exception cref="FormatException">An endpoint is malformed. Nothing has changed.</exception>
    public void Replace(IReadOnlyList<string> endpoints)
    {
        lock (_replacing)
        {
            RoutedEndpoint[] asked = [.. endpoints.Distinct().Select(endpoint =>
                _all.FirstOrDefault(known => known.Channel.Endpoint == endpoint) ?? new RoutedEndpoint(new Channel(endpoint, _options), _log))];
            _all = [.. _all.Union(asked)];
            _asked = asked;
        }

        _probes.WakeCallers();
    }

    /// <summary>Gets the next endpoint that can take a call; null if the call must wait. Starts probes of those that it passes over.</summary>
    /// <param name="since">When the call began to look. An endpoint that was heard since then stays good, however late the call gets a thread.</param>
    /// <param name="except">Endpoints that are of no use to the call.</param>
    public RoutedEndpoint? TryNext(long since, IReadOnlySet<RoutedEndpoint>? except = null)
    {
        RoutedEndpoint[] asked = _asked;
        uint start = IsOrdered ? 0 : Interlocked.Increment(ref _next);
        RoutedEndpoint? lastResort = null;
        bool expectsBetter = false;
        for (uint i = 0; i < (uint)asked.Length; i++)
        {
            RoutedEndpoint candidate = asked[(start + i) % (uint)asked.Length];
            if (except?.Contains(candidate) == true)
                continue;
            bool isOpen = candidate.IsOpen && !IsForeign(candidate);
            if (isOpen && (asked.Length == 1 || (candidate.IsSound(since - QuietMillisecondsMax) && !IsUnidentified(candidate))))
                return candidate;
            expectsBetter |= !candidate.IsFailing;
            if (isOpen && !candidate.IsSilent && !(IsOrdered && candidate.IsLearner))
                lastResort ??= candidate;
            _probes.StartIfDue(candidate, this);
            if (IsOrdered && !candidate.IsFailing && !candidate.IsProbedFor(s_headStart))
                return null;
        }

        // All have failed. A member that still speaks can answer serializable reads, and can say what is wrong.
        return expectsBetter ? null : lastResort;
    }

    /// <summary>Connects without waiting for the end of a pause: a new call should find at once that an outage is over.</summary>
    public void ConnectNow()
    {
        foreach (RoutedEndpoint endpoint in _asked.Where(one => !one.Channel.IsConnected && (!IsOrdered || one.IsFailing)))
            _probes.Start(endpoint, this);
    }

    /// <summary>True if the endpoint has last answered for another cluster than the one that the client follows.</summary>
    public bool IsForeign(RoutedEndpoint endpoint) => History is { } history && history.Current.IsOther(endpoint.ClusterId);

    /// <summary>True if the client follows a cluster, and has not looked yet whether the endpoint belongs to it.</summary>
    public bool IsUnidentified(RoutedEndpoint endpoint) => endpoint is { ClusterId: 0, WasAskedForCluster: false } && History is { Current.ClusterId: not 0 };

    /// <summary>Checks an endpoint now, even the only one.</summary>
    public void Probe(RoutedEndpoint endpoint) => _probes.Start(endpoint, this);

    /// <summary>Records a failure, and looks for other endpoints if none can be reached.</summary>
    public void Failed(RoutedEndpoint endpoint, CallException how)
    {
        endpoint.Failed(how);
        if (how.NeverSent && IsUnreachable)
            Source?.ReportUnreachable();
    }

    /// <summary>The time until the next probe may start; infinite if all endpoints are being probed.</summary>
    public TimeSpan RestOfAll(IReadOnlySet<RoutedEndpoint>? except = null)
    {
        if (IsOrdered)
            return s_headStart / 8;
        if (_asked.Where(one => !one.IsProbed && except?.Contains(one) != true).Min(static one => (long?)one.RestsUntil) is not { } soonest)
            return Timeout.InfiniteTimeSpan;
        long now = _options.Time.Milliseconds();
        return soonest <= now ? TimeSpan.Zero : TimeSpan.FromMilliseconds(soonest - now);
    }
}
