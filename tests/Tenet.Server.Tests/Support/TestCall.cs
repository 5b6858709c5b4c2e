using Tenet.Protocol.Accounting;
using Tenet.Protocol.Calls;

namespace Tenet.Server.Tests.Support;

/// <summary>A call as a transport would describe it.</summary>
internal sealed class TestCall : CallContext, IDisposable
{
    private readonly CancellationTokenSource _cancelled = new();
    private readonly CallAccount? _account;

    /// <summary>A call with an unlimited account, which may go to any member.</summary>
    public TestCall()
    {
    }

    /// <summary>A call on a connection of its own, charged to a member's budget. Shedding cancels it.</summary>
    public TestCall(UsageLedger usage)
    {
        ConnectionAccount connection = usage.Connect(remote: null, commonName: null, isTls: false, Cancel);
        _account = connection.Open(connection, token: null, usage.Clock.GetTimestamp());
    }

    public Dictionary<string, string> Headers { get; } = [];

    public override string Method => "/test";

    public override string Peer => "127.0.0.1:1";

    public string? Name { get; init; }

    public override string? CommonName => Name;

    public override CancellationToken Cancellation => _cancelled.Token;

    internal override CallAccount Account => _account ?? base.Account;

    public override string? RequestHeader(string name) => Headers.GetValueOrDefault(name);

    public void Cancel() => _cancelled.Cancel();

    public void Dispose()
    {
        _account?.End();
        _account?.Connection.Closed();
        _cancelled.Dispose();
    }
}
