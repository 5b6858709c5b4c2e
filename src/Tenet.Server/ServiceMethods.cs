using Tenet.Protocol.Calls;

namespace Tenet.Server.Services;

/// <summary>The method table: the service of each of the <see cref="Routes"/>, behind the gate.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ServiceMethods
{
    /// <summary>The rows for one member, for the transport.</summary>
    /// <remarks>The writes with an ID are left out, because programs find a write's row by the types of its messages.</remarks>
    public static IReadOnlyList<Method> Of(Member member) => [.. All(member).Where(static method => method.Service != Routes.Ticket.Service)];

    /// <summary>With the writes that have an ID.</summary>
    internal static IReadOnlyList<Method> All(Member member) => member.Core.Methods.All;
}
