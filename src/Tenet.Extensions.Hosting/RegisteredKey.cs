using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Extensions.Hosting;

/// <summary>
/// Notices that the key of a registration is gone. A key with another lease counts as present, so two instances with the same address do not take
/// it from each other.
/// </summary>
internal sealed class RegisteredKey(TenetClient client, string key)
{
    private static readonly TimeSpan s_checkInterval = TimeSpan.FromSeconds(5);

    public async Task WaitUntilDeletedAsync(long leaseId, CancellationToken stop)
    {
        try
        {
            await foreach (WatchBatch batch in client.Watch.FollowAsync(KeyRange.Single(key), stop).ConfigureAwait(false))
            {
                if (batch is { IsSnapshot: true, Events: [] } or { Events: [.., { Kind: WatchEventKind.Delete }] })
                    return;
            }
        }
        catch (CallException failure) when (failure is not ClientDisposedException)
        {
            // A user that may only write cannot watch.
            do
            {
                await Task.Delay(s_checkInterval, client.TimeProvider, stop).ConfigureAwait(false);
            }
            while (!await IsDeletedAsync(leaseId, stop).ConfigureAwait(false));
        }
    }

    /// <summary>True if the cluster says that the key is gone. Needs no permission to read.</summary>
    private async Task<bool> IsDeletedAsync(long leaseId, CancellationToken stop)
    {
        try
        {
            // While the lease has the key, the cluster lists it or denies the call. So the usual case needs no write.
            if (await client.Leases.StatusAsync(leaseId, keys: true, stop).ConfigureAwait(false) is { Keys.Count: > 0 })
                return false;

            // Another instance may have the key. This put fails only if nobody has.
            await client.Kv.PutAsync(key, "", new PutOptions { KeepValue = true, KeepLease = true }, stop).ConfigureAwait(false);
            return false;
        }
        catch (CallException failure) when (failure is not ClientDisposedException)
        {
            return failure.Message == EtcdErrors.KeyNotFound.Message;
        }
    }
}
