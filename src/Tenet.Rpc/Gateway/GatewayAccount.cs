using System.Diagnostics;
using Microsoft.AspNetCore.Http.Features;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Errors;

namespace Tenet.Rpc.Gateway;

/// <summary>The account of one gateway request, and the way to end that request from outside.</summary>
internal sealed class GatewayAccount : ICallOwner, IDisposable
{
    /// <summary>The memory of a request without its body and its answer.</summary>
    private const int RequestBytes = 16 * 1024;

    /// <summary>The time that a request gets to send the reason why it was ended.</summary>
    private static readonly TimeSpan CutTime = TimeSpan.FromSeconds(1);

    private readonly IHttpRequestLifetimeFeature _lifetime;
    private readonly CancellationTokenSource _cut = new();
    private readonly Lock _lock = new();
    private bool _hasEnded;

    public GatewayAccount(IFeatureCollection features)
    {
        _lifetime = features.GetRequiredFeature<IHttpRequestLifetimeFeature>();
        string? token = features.GetRequiredFeature<IHttpRequestFeature>().Headers.Authorization;
        Call = features.GetRequiredFeature<ConnectionAccount>().Open(this, token, Stopwatch.GetTimestamp());
        Call.Charge(RequestBytes);
        Cut = _cut.Token;
        CommonName = token is null ? features.Get<CertifiedCaller>()?.Name : null;
    }

    public CallAccount Call { get; }

    /// <summary>The name in the caller's certificate, if the request acts as that user.</summary>
    public string? CommonName { get; }

    /// <summary>Fires when the member sheds the request.</summary>
    public CancellationToken Cut { get; }

    /// <summary>Ends the request without a proper end of its response, so that the caller cannot take a part for the whole.</summary>
    public void Abort()
    {
        // The server uses the features again for the connection's next request.
        lock (_lock)
        {
            if (!_hasEnded)
                _lifetime.Abort();
        }
    }

    /// <summary>Waits until bytes of the answer have left. They are charged meanwhile.</summary>
    public async ValueTask WhileSendingAsync(long bytes, ValueTask sending)
    {
        if (sending.IsCompleted)
        {
            await sending;
            return;
        }

        Call.Charge(bytes);
        Call.Stall();
        await sending;
        Call.Resume();
        Call.Charge(-bytes);
    }

    void ICallOwner.Cut(CallAccount call, EtcdError reason) => _ = CutAsync();

    public void Dispose()
    {
        lock (_lock)
        {
            _hasEnded = true;
            _cut.Dispose();
        }

        Call.End();
    }

    private async Task CutAsync()
    {
        lock (_lock)
        {
            if (_hasEnded)
                return;
            _ = _cut.CancelAsync();
        }

        await Task.Delay(CutTime);
        Abort();
    }
}
