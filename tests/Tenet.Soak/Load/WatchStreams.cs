using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Soak.Load;

internal static class WatchStreams
{
    /// <summary>The load never rests for so long, so the member is frozen or cut off.</summary>
    private static readonly TimeSpan s_silenceMax = TimeSpan.FromSeconds(4);

    /// <summary>Gives each response of one watcher to <paramref name="take"/>, until that returns false, or the stream breaks or falls silent.</summary>
    public static async Task ReadAsync(Calls calls, ICallInvoker client, WatchCreateRequest request, Func<WatchResponse, bool> take, CancellationToken stop)
    {
        using CancellationTokenSource silence = CancellationTokenSource.CreateLinkedTokenSource(stop);
        try
        {
            silence.CancelAfter(s_silenceMax);
            await using IDuplexCall<WatchRequest, WatchResponse> stream = client.Duplex(WatchMethods.Watch, CallOptions.None, silence.Token);
            await stream.WriteAsync(new WatchRequest { CreateRequest = request }, silence.Token);
            while (await stream.ReadAsync(silence.Token) is { } response)
            {
                calls.Intern(response.Events.SelectMany(static change => new[] { change.Kv, change.PrevKv }));
                if (!take(response))
                    return;
                silence.CancelAfter(s_silenceMax);
            }
        }
        catch (CallException failure)
        {
            calls.Count(failure);
            await Pause.ForAsync(TimeSpan.FromMilliseconds(200), stop);
        }
        catch (OperationCanceledException)
        {
            // The caller goes on at another member.
        }
    }
}
