using System.Runtime.CompilerServices;
using Tenet.Client.Calls;

namespace Tenet.Client.Embedding;

/// <summary>
/// The members of a host that is being built, and the configuration sources that may need them. Their packages share only this one.
/// </summary>
/// <remarks>It is not in the builder's properties, because a change of those loads all sources again.</remarks>
internal sealed class EmbeddedMembers
{
    private static readonly ConditionalWeakTable<object, EmbeddedMembers> s_byConfiguration = [];

    public List<IEmbeddedMember> Members { get; } = [];

    /// <summary>The endpoints of the sources so far that fail the start if their cluster does not answer.</summary>
    public List<SourceEndpoint> Required { get; } = [];

    public static EmbeddedMembers Of(object configurationBuilder) => s_byConfiguration.GetValue(configurationBuilder, static _ => new EmbeddedMembers());
}

/// <summary>A member that a configuration source can start before the host is built.</summary>
internal interface IEmbeddedMember
{
    /// <summary>Why <see cref="StartFor"/> has started nothing, for the message of a source that fails.</summary>
    string? Obstacle { get; }

    /// <summary>Starts the member if one of the endpoints is its own.</summary>
    /// <returns>A task that completes when it serves; null if it was not started.</returns>
    Task? StartFor(IReadOnlyList<SourceEndpoint> endpoints);

    /// <summary>Stops the member, because the host will probably never be built.</summary>
    void Abandon();
}

/// <summary>An endpoint of a configuration source. For a Unix socket, the host is the path and the port is 0.</summary>
internal readonly record struct SourceEndpoint(string Host, int Port)
{
    public static SourceEndpoint[] AllOf(TenetClient client) => [.. client.Invoker.Pool.Endpoints.Select(Parse)];

    public static SourceEndpoint Parse(string text)
    {
        EndpointAddress address = EndpointAddress.Parse(text, hasTls: false);
        return address.SocketPath is { } path ? new(path, 0) : new(address.Root.IdnHost, address.Root.Port);
    }
}
