using Tenet.Protocol.Accounting;
using Tenet.Protocol.Calls;

namespace Tenet.Server.Gate;

/// <summary>Wraps a call with another cancellation token, so that events other than the caller's cancellation can end it.</summary>
internal sealed class ConditionalCallContext(CallContext call, CancellationToken cancellation) : CallContext
{
    public override string Method => call.Method;

    public override string Peer => call.Peer;

    public override string? CommonName => call.CommonName;

    public override CancellationToken Cancellation => cancellation;

    internal override CallAccount Account { get; } = call.Account;

    public override string? RequestHeader(string name) => call.RequestHeader(name);
}
