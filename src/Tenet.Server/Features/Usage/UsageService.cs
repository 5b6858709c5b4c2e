using Tenet.Foundation.Logging;
using Tenet.Foundation.Text;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Requests;

namespace Tenet.Server.Features.Usage;

/// <summary>tenetpb.Usage: who uses this member. It needs neither a leader nor the log, so it answers under any load.</summary>
internal sealed class UsageService(ILog log, UsageLedger usage, MemberRequests requests)
{
    public ValueTask<TopResponse> Top(TopRequest request, CallContext context)
    {
        TopResponse response = usage.Report();
        response.Header = requests.Headers.New();
        response.WaitingForThreads = requests.LongReads.Waiting + requests.WholeReads.Waiting;
        return new(response);
    }

    public ValueTask<DisconnectResponse> Disconnect(DisconnectRequest request, CallContext context)
    {
        string caller = ByteText.Decode(request.Caller.Span);
        int connections = usage.Disconnect(caller, except: context.Account.Connection);
        if (connections > 0)
            log.Warn("closed the connections of a caller", new("client", caller), new("connections", connections), new LogField("asked-by", context.Account.Caller.Name));
        return new(new DisconnectResponse { Header = requests.Headers.New(), Connections = connections });
    }
}
