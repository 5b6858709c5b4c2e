using Tenet.Client.Calls;

namespace Tenet.Client;

/// <summary>
/// Keeps the endpoints and prefix of each registration of a client separate, so that two clusters or two prefixes are never merged: writes would go
/// to the wrong place.
/// </summary>
internal sealed class ClientRegistrations
{
    private readonly List<Registration> _earlier = [];
    private bool _isFirst = true;

    /// <summary>The conflict between the registrations; null if there is none.</summary>
    public string? Problem { get; private set; }

    /// <summary>Starts a registration: the following changes of the options belong to it.</summary>
    public void Begin(TenetClientOptions options)
    {
        if (!_isFirst)
        {
            _earlier.Add(Registration.Of(options));
            (options.Endpoints, options.DiscoverySrv, options.Prefix) = ([], null, null);
        }

        _isFirst = false;
    }

    /// <summary>Ends the registrations. Those that name neither a cluster nor a prefix only refined the others.</summary>
    public void End(TenetClientOptions options)
    {
        Registration[] all = [.. _earlier.Append(Registration.Of(options)).Where(static one => one.Cluster.Count > 0 || one.Prefix.Length > 0)];
        Registration[] named = [.. all.Where(static one => one.Cluster.Count > 0)];
        string[] prefixes = [.. all.Select(static one => one.Prefix).Distinct()];
        options.Prefix = prefixes.FirstOrDefault();
        if (named.Length == 0)
            return;
        (options.Endpoints, options.DiscoverySrv) = (named[0].Endpoints, named[0].Domain);
        if (named.FirstOrDefault(one => !AreSame(one.Cluster, named[0].Cluster)) is { } other)
        {
            Problem = $"a client is registered for {string.Join(',', named[0].Cluster)} and for {string.Join(',', other.Cluster)}: "
                + "give one of them a name with AddKeyedTenetClient, or name the same endpoints if it is one cluster";
        }
        else if (prefixes.Length > 1)
        {
            Problem = $"a client is registered with the prefix '{prefixes[0]}' and with '{prefixes[1]}': give one of them a name with AddKeyedTenetClient, or use WithPrefix";
        }
    }

    private static bool AreSame(IList<string> some, IList<string> others) => some.Select(Place).ToHashSet(StringComparer.OrdinalIgnoreCase).SetEquals(others.Select(Place));

    /// <summary>Normalises an endpoint, so that different spellings compare equal.</summary>
    private static string Place(string endpoint)
    {
        if (!EndpointAddress.IsOne(endpoint, out _))
            return endpoint;
        EndpointAddress address = EndpointAddress.Parse(endpoint, hasTls: false);
        return address.SocketPath ?? address.Root.Authority;
    }

    /// <summary>The endpoints, discovery domain and prefix of one registration.</summary>
    private sealed record Registration(IList<string> Endpoints, string? Domain, string Prefix)
    {
        public IList<string> Cluster => string.IsNullOrEmpty(Domain) ? Endpoints : [.. Endpoints, $"the domain {Domain}"];

        public static Registration Of(TenetClientOptions options) => new(options.Endpoints, options.DiscoverySrv, options.Prefix ?? "");
    }
}
