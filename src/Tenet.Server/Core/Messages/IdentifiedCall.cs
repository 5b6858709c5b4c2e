using Tenet.Protocol.Accounting;
using Tenet.Protocol.Calls;
using Tenet.State.Apply;

namespace Tenet.Server.Messages;

/// <summary>A call whose write has an ID. It takes the ID through the services to the entry.</summary>
internal sealed class IdentifiedCall(CallContext call, WriteNote note, ulong ticketIndex) : CallContext
{
    public WriteNote Note => note;

    /// <summary>Any attempt of the write is in the log after this index.</summary>
    public ulong TicketIndex => ticketIndex;

    public override string Method => call.Method;

    public override string Peer => call.Peer;

    public override string? CommonName => call.CommonName;

    public override CancellationToken Cancellation => call.Cancellation;

    public override bool OnlySendsAnswer => call.OnlySendsAnswer;

    internal override CallAccount Account => call.Account;

    public override string? RequestHeader(string name) => call.RequestHeader(name);
}
