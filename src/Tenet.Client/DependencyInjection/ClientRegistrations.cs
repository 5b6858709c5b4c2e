using Tenet.Client.Calls;
using Tenet.Client.Connections;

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
            (options.Endpoints, options.DiscoverySrv, options.Prefix, options.ConnectionFile) = ([], null, null, null);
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
        options.ConnectionFile = named.LastOrDefault(static one => one.File.Length > 0)?.File;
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

    /// <summary>A file that cannot be read counts as a cluster of its own, so that no other registration hides it.</summary>
    private static IList<string> EndpointsIn(string file)
    {
        try
        {
            return file.Length == 0 ? [] : [.. ConnectionFile.Read(file).Endpoints];
        }
        catch (ConnectionFileException unusable)
        {
            return [$"a file that cannot be used ({unusable.Message})"];
        }
    }

    /// <summary>The endpoints, discovery domain, connection file and prefix of one registration.</summary>
    private sealed record Registration(IList<string> Endpoints, string? Domain, string File, string Prefix)
    {
        public IList<string> Cluster { get; } = !string.IsNullOrEmpty(Domain) ? [.. Endpoints, $"the domain {Domain}"] : Endpoints.Count > 0 ? Endpoints : EndpointsIn(File);

        public static Registration Of(TenetClientOptions options) => new(options.Endpoints, options.DiscoverySrv, options.ConnectionFile ?? "", options.Prefix ?? "");
    }
}
