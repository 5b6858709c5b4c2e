using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Ctl.Leases;

/// <summary>Renews a lease after each third of its time to live. It keeps one stream, which outlasts its token, and reopens it if it breaks.</summary>
internal static class KeepAliveStream
{
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMilliseconds(100);

    /// <summary>The time to wait for a response before the lease's time to live is known.</summary>
    private static readonly TimeSpan FirstTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Renews the lease once.</summary>
    /// <exception cref="CallException">The renewal failed.</exception>
    public static async Task<LeaseKeepAliveResponse?> OnceAsync(ClientInvoker calls, long lease, CancellationToken cancellation)
    {
        for (int attempt = 1; ; attempt++)
        {
            await using IDuplexCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> call = calls.Duplex(LeaseMethods.LeaseKeepAlive, CallOptions.None, cancellation);
            try
            {
                return await RenewAsync(call, lease, cancellation);
            }
            catch (CallException refusal) when (FailureKinds.IsLearner(refusal) && attempt < calls.Pool.Count)
            {
                // The next endpoint may be a voter.
            }
        }
    }

    /// <summary>Shows all renewals until the lease does not exist, it has expired without a response, or the server refuses.</summary>
    /// <returns>Why the renewals have failed; null if the lease does not exist.</returns>
    public static async Task<string?> FollowAsync(ClientInvoker calls, long lease, Action<LeaseKeepAliveResponse> show, CancellationToken cancellation)
    {
        using CancellationTokenSource expiry = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        expiry.CancelAfter(FirstTimeout);
        try
        {
            while (await BreaksAsync(calls, lease, show, expiry))
                await Task.Delay(PauseAfterFailure, expiry.Token);
            return null;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return "no member has renewed it in time; 'tenetctl endpoint health' checks the connection";
        }
        catch (CallException refusal)
        {
            return refusal.Message;
        }
    }

    /// <summary>Renews on one stream.</summary>
    /// <returns>True if another stream may help; false if the lease does not exist.</returns>
    private static async Task<bool> BreaksAsync(ClientInvoker calls, long lease, Action<LeaseKeepAliveResponse> show, CancellationTokenSource expiry)
    {
        await using IDuplexCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> call = calls.Duplex(LeaseMethods.LeaseKeepAlive, CallOptions.None, expiry.Token);
        try
        {
            while (await RenewAsync(call, lease, expiry.Token) is { } response)
            {
                if (response.TTL <= 0)
                    return false;

                // A timer cannot wait as long as the longest lease lives.
                TimeSpan life = TimeSpan.FromSeconds(Math.Min(response.TTL, TimeSpan.SecondsPerDay));
                expiry.CancelAfter(life);
                show(response);
                await Task.Delay(life / 3, expiry.Token);
            }
        }
        catch (CallException end) when (FailureKinds.IsLearner(end))
        {
            if (calls.Pool.Count == 1)
                throw;
        }
        catch (CallException end) when (end.Code is StatusCode.Unavailable or StatusCode.Internal or StatusCode.Unknown || calls.Credentials.IsRefusal(end))
        {
            // After a refused token, the next stream logs in again.
        }

        return true;
    }

    private static async Task<LeaseKeepAliveResponse?> RenewAsync(IDuplexCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> call, long lease, CancellationToken cancellation)
    {
        // If the stream has ended, the read throws the reason.
        await call.WriteAsync(new() { ID = lease }, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return await call.ReadAsync(cancellation);
    }
}
