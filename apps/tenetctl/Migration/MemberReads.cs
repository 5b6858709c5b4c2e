using Google.Protobuf;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Ctl.Migration;

/// <summary>The calls of <c>migrate</c> to single members. None of them adds an entry to the log, as even a list of alarms would.</summary>
internal sealed class MemberReads(ClientInvoker calls, CallOptions quick, CallOptions slow, CancellationToken cancellation)
{
    private const int PageKeys = 500;

    private static readonly ByteString Zero = ByteString.CopyFrom(0);

    public Task<StatusResponse> StatusAsync(MemberFacts member) => calls.AtListed(member.Url).UnaryAsync(MaintenanceMethods.Status, new StatusRequest(), quick, cancellation);

    /// <summary>The revision of a voter, once it has applied all that was committed before the call.</summary>
    public async Task<long> RevisionAsync(MemberFacts member) => (await RangeAsync(member, new RangeRequest { Key = Zero, CountOnly = true }, quick)).Header.Revision;

    public async Task<HashKVResponse> HashAsync(MemberFacts member, long revision)
    {
        HashKVResponse hash = await calls.AtListed(member.Url).UnaryAsync(MaintenanceMethods.HashKV, new HashKVRequest { Revision = revision }, slow, cancellation);
        RequireFrom(member, hash.Header);
        return hash;
    }

    /// <summary>A hash of the member's own keys with their values, revisions and leases. It holds only within this process.</summary>
    public async Task<long> HashKeysAsync(MemberFacts member, long revision)
    {
        HashCode hash = default;
        RangeRequest request = new() { Key = Zero, RangeEnd = Zero, Revision = revision, Serializable = true, Limit = PageKeys };
        while (true)
        {
            RangeResponse page = await RangeAsync(member, request, slow);
            foreach (IMessage pair in page.Kvs)
                hash.AddBytes(pair.ToByteArray());
            if (!page.More || page.Kvs.Count == 0)
                return hash.ToHashCode();
            request.Key = ByteString.CopyFrom([.. page.Kvs[^1].Key, 0]);
        }
    }

    /// <summary>The status of etcd 3.5 does not show a downgrade, but its refusal to validate another one does.</summary>
    public async Task<bool> IsDowngradingTo34Async(MemberFacts member)
    {
        DowngradeRequest request = new() { Action = DowngradeRequest.Types.DowngradeAction.Validate, Version = "3.4" };
        try
        {
            await calls.AtListed(member.Url).UnaryAsync(MaintenanceMethods.Downgrade, request, quick, cancellation);
            return false;
        }
        catch (CallException refusal) when (refusal.Code is StatusCode.FailedPrecondition or StatusCode.InvalidArgument)
        {
            return refusal.Message.Contains("downgrade job in progress", StringComparison.Ordinal);
        }
    }

    private async Task<RangeResponse> RangeAsync(MemberFacts member, RangeRequest request, CallOptions options)
    {
        RangeResponse range = await calls.AtListed(member.Url).UnaryAsync(KvMethods.Range, request, options, cancellation);
        RequireFrom(member, range.Header);
        return range;
    }

    /// <summary>Behind a load balancer, a member could be compared with itself.</summary>
    private static void RequireFrom(MemberFacts member, ResponseHeader header)
    {
        if (header.MemberId != member.Member.ID)
            throw new CallException(StatusCode.FailedPrecondition, $"several members answer at {member.Url}; give each one's own address in --endpoints");
    }
}
