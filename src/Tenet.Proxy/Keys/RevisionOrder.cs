using Google.Protobuf;
using Tenet.Client.Calls.Methods;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Proxy.Calls;

namespace Tenet.Proxy.Keys;

/// <summary>
/// Ensures that reads through this proxy never return older data than earlier ones: a read with an older response is repeated, which asks
/// the next server.
/// </summary>
/// <param name="endpoints">The number of servers.</param>
internal sealed class RevisionOrder(int endpoints)
{
    private volatile int _endpoints = endpoints;

    /// <summary>How often all servers are asked before the read fails.</summary>
    private const int Rounds = 5;

    private long _seen;

    /// <summary>Sets the number of servers.</summary>
    public void Expect(int endpoints) => _endpoints = endpoints;

    /// <summary>
    /// Reads the current revision of the cluster at start, so that a restarted proxy does not return older data either. Repeats until it
    /// succeeds.
    /// </summary>
    public async Task RecoverAsync(Upstream upstream, ILog log, CancellationToken cancellation)
    {
        log.Info("waiting for linearized read from cluster to recover ordering");
        while (true)
        {
            try
            {
                RangeResponse response = await upstream.CallAsync(KvMethods.Range, new RangeRequest { Key = ByteString.CopyFromUtf8("_"), KeysOnly = true }, default, cancellation);
                Saw(response.Header?.Revision ?? 0);
                return;
            }
            catch (RefusalException refusal)
            {
                log.Warn("ordering recovery failed, retrying in 1s", new LogField("error", refusal.Message));
            }

            await Task.Delay(TimeSpan.FromSeconds(1), cancellation);
        }
    }

    /// <summary>Records the revision of a response.</summary>
    public void Saw(long revision)
    {
        long seen = Volatile.Read(ref _seen);
        while (revision > seen)
        {
            long before = Interlocked.CompareExchange(ref _seen, revision, seen);
            if (before == seen)
                return;
            seen = before;
        }
    }

    /// <summary>Repeats a read until its response is not older than the revision that was known when it started.</summary>
    /// <exception cref="RefusalException">No server has data that is new enough.</exception>
    public async ValueTask<TResponse> InOrderAsync<TResponse>(Func<ValueTask<TResponse>> ask, Func<TResponse, long> revisionOf, Action<TResponse>? discard = null)
    {
        long least = Volatile.Read(ref _seen);
        for (int attempt = 0; attempt <= Rounds * _endpoints; attempt++)
        {
            TResponse response = await ask();
            if (revisionOf(response) < least)
            {
                discard?.Invoke(response);
                continue;
            }

            Saw(revisionOf(response));
            return response;
        }

        throw ProxyErrors.AllMembersBehind.ToException();
    }
}
