using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Tenet.Client.Calls;

namespace Tenet.Client.Routing;

/// <summary>The endpoints of a cluster, used in turn. A failed endpoint is not used for a while.</summary>
internal sealed class EndpointPool
{
    private readonly ChannelOptions _options;
    private readonly ILogger _log = NullLogger.Instance;
    private readonly Lock _replacing = new();
    private volatile RoutedEndpoint[] _asked;

    /// <summary>Includes endpoints that were removed: they may have open calls, and they may be added again.</summary>
    private volatile RoutedEndpoint[] _all;
    private uint _next;

    public EndpointPool(IEnumerable<string> endpoints, ChannelOptions options, ILogger log)
    {
        (_options, _log) = (options, log);
        _all = _asked = [.. endpoints.Select(endpoint => new RoutedEndpoint(new Channel(endpoint, options), log))];
        // Clients that start at the same time should not all begin with the first endpoint.
        _next = (uint)Random.Shared.Next(_asked.Length);
    }

    /// <summary>Creates a pool with one endpoint.</summary>
    public EndpointPool(RoutedEndpoint only, ChannelOptions options)
    {
        _options = options;
        _all = _asked = [only];
    }

    public int Count => _asked.Length;

    /// <summary>Keeps the endpoints up to date; null if they are not updated automatically.</summary>
    public EndpointSource? Source { get; set; }

    /// <summary>True if no endpoint has answered since its last failure.</summary>
    public bool IsUnreachable => _asked.All(static one => one.IsFailing);

    /// <summary>The endpoints that calls use now.</summary>
    public IReadOnlyList<string> Endpoints => [.. _asked.Select(static one => one.Channel.Endpoint)];

    /// <summary>All endpoints that were ever used.</summary>
    public IReadOnlyList<RoutedEndpoint> All => _all;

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
    }

    /// <summary>Gets the next endpoint that is not pausing after a failure; if all are, the one whose pause ends first.</summary>
    public RoutedEndpoint Next()
    {
        RoutedEndpoint[] asked = _asked;
        uint start = Interlocked.Increment(ref _next);
        long now = _options.Time.Milliseconds();
        RoutedEndpoint soonest = asked[start % (uint)asked.Length];
        for (uint i = 0; i < (uint)asked.Length; i++)
        {
            RoutedEndpoint candidate = asked[(start + i) % (uint)asked.Length];
            if (candidate.RestsUntil <= now)
                return candidate;
            if (candidate.RestsUntil < soonest.RestsUntil)
                soonest = candidate;
        }

        return soonest;
    }

    /// <summary>The time until an endpoint is available again.</summary>
    public TimeSpan RestOfAll()
    {
        long soonest = long.MaxValue;
        foreach (RoutedEndpoint endpoint in _asked)
            soonest = Math.Min(soonest, endpoint.RestsUntil);
        long now = _options.Time.Milliseconds();
        return soonest <= now ? TimeSpan.Zero : TimeSpan.FromMilliseconds(soonest - now);
    }
}
