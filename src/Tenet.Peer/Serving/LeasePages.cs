using Microsoft.AspNetCore.Http;
using Tenet.Peer.Sending;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Leasepb;

namespace Tenet.Peer.Serving;

/// <summary>Serves requests about leases that followers send to the leader for their clients (docs/spec/consensus.md, 4.9).</summary>
internal static class LeasePages
{
    public static async Task RenewAsync(HttpContext http, PeerContext peers)
    {
        if (await ProtobufPages.ReadAsync(http, peers, LeaseKeepAliveRequest.Parser) is not { } request)
            return;
        try
        {
            long ttl = await peers.Local.RenewLeaseAsync(request.ID, http.RequestAborted);
            if (ttl <= 0)
                throw EtcdErrors.LeaseNotFound.ToException();
            await ProtobufPages.AnswerAsync(http, new LeaseKeepAliveResponse { ID = request.ID, TTL = ttl });
        }
        catch (RefusalException refusal)
        {
            await RefuseAsync(http, refusal, StatusCodes.Status400BadRequest);
        }
    }

    public static async Task TimeToLiveAsync(HttpContext http, PeerContext peers)
    {
        if (await ProtobufPages.ReadAsync(http, peers, LeaseInternalRequest.Parser) is not { } request)
            return;
        if (request.LeaseTimeToLiveRequest is null)
        {
            // etcd closes the connection if a request has no lease.
            http.Abort();
            return;
        }

        try
        {
            LeaseTimeToLiveResponse lease = await peers.Local.GetLeaseAsync(request.LeaseTimeToLiveRequest, http.RequestAborted)
                ?? throw EtcdErrors.LeaseNotFound.ToException();
            lease.Header = new ResponseHeader();
            await ProtobufPages.AnswerAsync(http, new LeaseInternalResponse { LeaseTimeToLiveResponse = lease });
        }
        catch (RefusalException refusal)
        {
            await RefuseAsync(http, refusal, StatusCodes.Status500InternalServerError);
        }
    }

    private static Task RefuseAsync(HttpContext http, RefusalException refusal, int otherStatus)
    {
        if (refusal.Error == EtcdErrors.LeaseNotFound)
            return Replies.ErrorAsync(http, StatusCodes.Status404NotFound, "lease not found");
        if (refusal.Error == EtcdErrors.Timeout || refusal.Error == EtcdErrors.TimeoutWaitAppliedIndex)
            return Replies.ErrorAsync(http, StatusCodes.Status408RequestTimeout, "waiting for node to catch up its applied index has timed out");
        return Replies.ErrorAsync(http, otherStatus, refusal.Error == EtcdErrors.NotLeader ? "not a primary lessor" : refusal.Message);
    }
}
