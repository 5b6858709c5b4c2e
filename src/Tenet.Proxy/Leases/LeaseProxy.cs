using System.Threading.Channels;
using Tenet.Client.Calls.Methods;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Proxy.Calls;
using Tenet.Proxy.Keys;

namespace Tenet.Proxy.Leases;

/// <summary>Handles the calls of the Lease service that are not just forwarded.</summary>
internal sealed class LeaseProxy(Upstream upstream, KeyPrefix prefix, LeaseRenewals renewals, RangeCache? cache)
{
    /// <summary>The maximum number of simultaneous renewals of one stream.</summary>
    private const int RenewalsMax = 64;

    public IReadOnlyList<Method> Rows =>
    [
        // Decoded, because the client repeats a grant by its lease ID.
        MethodRows.Unary(LeaseMethods.LeaseGrant, (request, context) => upstream.CallAsync(LeaseMethods.LeaseGrant, request, Caller.Of(context), context.Cancellation)),
        MethodRows.Unary(LeaseMethods.LeaseRevoke, RevokeAsync),
        MethodRows.Unary(LeaseMethods.LeaseTimeToLive, TimeToLiveAsync),
        MethodRows.Duplex(LeaseMethods.LeaseKeepAlive, KeepAliveAsync),
    ];

    private async ValueTask<LeaseRevokeResponse> RevokeAsync(LeaseRevokeRequest request, CallContext context)
    {
        try
        {
            return await upstream.CallAsync(LeaseMethods.LeaseRevoke, request, Caller.Of(context), context.Cancellation);
        }
        finally
        {
            renewals.Forget(request.ID);
            // The keys of the lease are deleted, and only the server knows which.
            cache?.Clear();
        }
    }

    private async ValueTask<LeaseTimeToLiveResponse> TimeToLiveAsync(LeaseTimeToLiveRequest request, CallContext context)
    {
        LeaseTimeToLiveResponse response = await upstream.CallAsync(LeaseMethods.LeaseTimeToLive, request, Caller.Of(context), context.Cancellation);
        prefix.Strip(response);
        return response;
    }

    /// <summary>Sends one response for each request, in the same order.</summary>
    private Task KeepAliveAsync(IRequestReader<LeaseKeepAliveRequest> requests, IResponseWriter<LeaseKeepAliveResponse> output, CallContext context) =>
        Caller.Of(context).IsAnonymous ? ShareAsync(requests, output, context) : RelayAsync(requests, output, context);

    /// <summary>A caller with a token has one stream to the servers, because only a stream outlasts its token.</summary>
    private async Task RelayAsync(IRequestReader<LeaseKeepAliveRequest> requests, IResponseWriter<LeaseKeepAliveResponse> output, CallContext context)
    {
        await using RenewalStream stream = new(upstream, Caller.Of(context), context.Cancellation);
        while (await requests.ReadAsync(context.Cancellation) is { } request)
            await output.WriteAsync(await stream.RenewAsync(request.ID), context.Cancellation);
    }

    /// <summary>Renewals of several leases run in parallel.</summary>
    private async Task ShareAsync(IRequestReader<LeaseKeepAliveRequest> requests, IResponseWriter<LeaseKeepAliveResponse> output, CallContext context)
    {
        Caller caller = Caller.Of(context);
        using CancellationTokenSource over = CancellationTokenSource.CreateLinkedTokenSource(context.Cancellation);
        CancellationToken cancellation = over.Token;
        Channel<Task<LeaseKeepAliveResponse>> under = Channel.CreateBounded<Task<LeaseKeepAliveResponse>>(new BoundedChannelOptions(RenewalsMax) { SingleReader = true, SingleWriter = true });
        Task reading = ReadAsync();
        try
        {
            await foreach (Task<LeaseKeepAliveResponse> renewal in under.Reader.ReadAllAsync(cancellation))
                await output.WriteAsync(await renewal, cancellation);
        }
        finally
        {
            // Requests must not be read after the end of the call.
            await over.CancelAsync();
            await reading;
        }

        async Task ReadAsync()
        {
            Exception? failure = null;
            try
            {
                while (await requests.ReadAsync(cancellation) is { } request)
                    await under.Writer.WriteAsync(renewals.RenewAsync(request.ID, caller).WaitAsync(cancellation), cancellation);
            }
            catch (Exception problem)
            {
                failure = problem;
            }

            under.Writer.Complete(failure);
        }
    }
}
