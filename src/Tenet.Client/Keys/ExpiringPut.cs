using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client;

/// <summary>Writes a key with a lease of its own, which nobody renews.</summary>
internal static class ExpiringPut
{
    /// <exception cref="CallException">The grant or the put failed. Only the put can have an unknown outcome.</exception>
    public static async Task<PutResponse> SendAsync(ClientInvoker calls, PutRequest put, TimeSpan timeToLive, CallOptions options, CancellationToken cancellation)
    {
        put.Lease = await GrantAsync(calls, timeToLive, options, cancellation).ConfigureAwait(false);
        try
        {
            return await calls.UnaryAsync(KvMethods.Put, put, options, cancellation).ConfigureAwait(false);
        }
        catch (CallException refusal) when (HasWrittenNothing(refusal))
        {
            // A caller that tries again and again must not pile up leases.
            Task revocation = calls.UnaryAsync(LeaseMethods.LeaseRevoke, new LeaseRevokeRequest { ID = put.Lease }, options, cancellation);
            await revocation.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    private static bool HasWrittenNothing(CallException refusal) =>
        refusal is AccessDeniedException or TooLargeException || refusal.Reason is Reason.FullPrefix or Reason.KeyNotFound;

    private static async Task<long> GrantAsync(ClientInvoker calls, TimeSpan timeToLive, CallOptions options, CancellationToken cancellation)
    {
        try
        {
            LeaseGrantRequest grant = new() { TTL = (long)Math.Ceiling(timeToLive.TotalSeconds) };
            return (await calls.UnaryAsync(LeaseMethods.LeaseGrant, grant, options, cancellation).ConfigureAwait(false)).ID;
        }
        catch (OutcomeUnknownException failure)
        {
            // The key is untouched, whatever became of the lease.
            throw new UnavailableException(failure.Code, failure.Message, failure);
        }
    }
}
