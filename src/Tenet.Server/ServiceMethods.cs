using Tenet.Protocol.Calls;

namespace Tenet.Server.Services;

/// <summary>The method table: the service of each of the <see cref="Routes"/>, behind the gate.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ServiceMethods
{
    /// <summary>The rows for one member, for the transport.</summary>
    public static IReadOnlyList<Method> Of(Member member) => member.Core.Methods.All;
}
