using Tenet.Client.Calls;

namespace Tenet.Ctl.Usage;

/// <summary>What an endpoint has answered, or why it has not. Both are null until the first call ends.</summary>
internal sealed record EndpointUsage(string Endpoint, MemberUsage? Usage = null, CallException? Failure = null)
{
    public bool IsRefused => Failure is not null && UsageErrors.IsRefusal(Failure);
}
