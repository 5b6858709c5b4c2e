using Tenet.Client.Calls.Methods;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Proxy.Calls;

namespace Tenet.Proxy.Members;

/// <summary>
/// Answers member list requests with the addresses of the proxies, so that clients that use the list keep using them: all proxies of the
/// resolver prefix, or this one. Without an advertised address, the members of the cluster are returned.
/// </summary>
internal sealed class ClusterProxy(Upstream upstream, string advertised, ProxyDirectory? directory)
{
    /// <summary>The time limit for asking the servers whether they accept a caller.</summary>
    private static readonly TimeSpan CheckMax = TimeSpan.FromSeconds(1);

    public IReadOnlyList<Method> Rows => [MethodRows.Unary(ClusterMethods.MemberList, ListAsync)];

    private async ValueTask<MemberListResponse> ListAsync(MemberListRequest request, CallContext context)
    {
        if (advertised.Length == 0)
            return await upstream.CallAsync(ClusterMethods.MemberList, request, Caller.Of(context), context.Cancellation);
        await RequireAcceptedAsync(context);
        MemberListResponse response = new();
        if (directory is not null)
            response.Members.Add(directory.Members);
        if (response.Members.Count == 0)
            response.Members.Add(new Member { Name = Environment.MachineName, ClientURLs = { advertised } });
        return response;
    }

    /// <summary>Passes on the servers' refusal of a caller. While none answers, clients still need the addresses of the proxies, and get them.</summary>
    private async Task RequireAcceptedAsync(CallContext context)
    {
        using CancellationTokenSource timeout = CancellationTokenSource.CreateLinkedTokenSource(context.Cancellation);
        timeout.CancelAfter(CheckMax);
        try
        {
            await upstream.CallAsync(ClusterMethods.MemberList, new MemberListRequest(), Caller.Of(context), timeout.Token);
        }
        catch (RefusalException refusal) when (refusal.Error.Code is not (StatusCode.Unauthenticated or StatusCode.PermissionDenied or StatusCode.InvalidArgument))
        {
            // It says nothing about the caller.
        }
        catch (OperationCanceledException) when (!context.Cancellation.IsCancellationRequested)
        {
            // No server has answered in time.
        }
    }
}
