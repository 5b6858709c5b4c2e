using Tenet.Client.Calls;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Usage;

/// <summary>The methods of <c>tenetpb.Usage</c>.</summary>
internal static class UsageMethods
{
    public static ClientMethod<TopRequest, TopResponse> Top { get; } = ClientMethod.Of<TopRequest, TopResponse>("/tenetpb.Usage/Top");

    public static ClientMethod<DisconnectRequest, DisconnectResponse> Disconnect { get; } = ClientMethod.Of<DisconnectRequest, DisconnectResponse>("/tenetpb.Usage/Disconnect");
}
