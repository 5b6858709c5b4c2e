using Tenet.Client.Calls;
using Tenet.Client.Routing;

namespace Tenet.Client;

/// <summary>Chooses the endpoint for renewals, and keeps their connections. Renewals stay at one endpoint until it leaves one unanswered.</summary>
internal sealed class RenewalEndpoints(EndpointPool pool) : IDisposable
{
    private readonly Dictionary<RoutedEndpoint, BlockingChannel> _channels = [];
    private RoutedEndpoint? _current;

    public (RoutedEndpoint Endpoint, BlockingChannel Channel) Choose(KeptLease[] due)
    {
        RoutedEndpoint[] all = [.. pool.InUse];
        int index = Array.IndexOf(all, _current);

        // After a failure each endpoint gets its turn. What the pool knows is out of date while the thread pool is blocked.
        if (index >= 0 && due.Any(lease => lease.UnansweredAt == _current))
            _current = all[(index + 1) % all.Length];
        else if (index < 0 || _current!.IsFailing)
            _current = all.MaxBy(one => (!one.IsFailing && !pool.IsForeign(one), one.Channel.LastHeard))!;
        if (!_channels.TryGetValue(_current, out BlockingChannel? channel))
            _channels[_current] = channel = _current.Channel.CreateBlocking();
        return (_current, channel);
    }

    public void Dispose()
    {
        foreach (BlockingChannel channel in _channels.Values)
            channel.Dispose();
    }
}
