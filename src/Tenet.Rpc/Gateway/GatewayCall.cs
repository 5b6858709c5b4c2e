using Tenet.Foundation.Guests;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Rpc.Calls;

namespace Tenet.Rpc.Gateway;

/// <summary>A call that came through the gateway. It holds nothing of the HTTP request, so a handler may go on after its caller has given up.</summary>
internal sealed class GatewayCall : CallContext, IDisposable
{
    /// <summary>Tells the member that the certificate is a gateway's, and not the caller's.</summary>
    private const string GatewayMark = "grpcgateway-accept";

    private readonly GatewayMetadata _metadata;
    private readonly CancellationToken _aborted;
    private readonly CancellationToken _stopping;
    private readonly CancellationTokenSource _ended;
    private readonly bool _endless;
    private volatile EtcdError? _unreadable;

    public GatewayCall(string method, string peer, GatewayMetadata metadata, GatewayAccount account, bool endless, CancellationToken aborted, CancellationToken stopping)
    {
        Method = method;
        Peer = peer;
        CommonName = account.CommonName;
        Account = account.Call;
        Account.IsEndless |= endless;
        _metadata = metadata;
        _endless = endless;
        _aborted = aborted;
        _stopping = stopping;
        _ended = endless
            ? CancellationTokenSource.CreateLinkedTokenSource(aborted, account.Cut, stopping)
            : CancellationTokenSource.CreateLinkedTokenSource(aborted, account.Cut);
        Cancellation = _ended.Token;
        if (metadata.Timeout is not { } timeout || timeout == Timeout.InfiniteTimeSpan)
            return;
        if (timeout < TimeSpan.FromMilliseconds(1))
            _ended.Cancel();
        else if (timeout.TotalMilliseconds < uint.MaxValue - 1)
            _ended.CancelAfter(timeout);
    }

    public override string Method { get; }

    public override string Peer { get; }

    public override string? CommonName { get; }

    public override bool OnlySendsAnswer => true;

    public override CancellationToken Cancellation { get; }

    internal override CallAccount Account { get; }

    /// <summary>The call's tracing span, if there is a listener. It ends with the call.</summary>
    public TraceSpan? Span { get; set; }

    /// <summary>The error that the call ended with; null if there is none.</summary>
    public EtcdError? Failure
    {
        get => Account.Failure;
        set => Account.Failure = value;
    }

    /// <summary>True if the caller has set a timeout.</summary>
    public bool HasDeadline => _metadata.Timeout is { } timeout && timeout != Timeout.InfiniteTimeSpan;

    public override string? RequestHeader(string name) => CommonName is not null && name == GatewayMark ? null : _metadata.Find(name);

    /// <summary>Ends a stream whose requests cannot be read any further.</summary>
    public Task EndUnreadableAsync(EtcdError refusal)
    {
        _unreadable = refusal;
        return _ended.CancelAsync();
    }

    /// <summary>The status to end with, after the token has fired.</summary>
    public EtcdError WhyCanceled() => CallEnd.Why(
        gone: _aborted.IsCancellationRequested,
        unreadable: _unreadable,
        stopping: _endless && _stopping.IsCancellationRequested,
        overdue: HasDeadline);

    public void Dispose()
    {
        if (Span is { } span)
            CallSpans.End(span, (int)(Failure?.Code ?? StatusCode.Ok), Failure?.Message, answeredAt: null);
        _ended.Dispose();
    }
}
