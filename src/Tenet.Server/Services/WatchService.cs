using System.Diagnostics;
using Tenet.Foundation;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.State.Auth;
using Tenet.State.Watch;

namespace Tenet.Server.Services;

/// <summary>etcdserverpb.Watch (docs/spec/api.md, 2.3).</summary>
public sealed class WatchService
{
    private readonly LocalMember _member;
    private readonly WatchHub _watches;
    private readonly Authorization _access;

    internal WatchService(LocalMember member, WatchHub watches, Authorization access)
    {
        _member = member;
        _watches = watches;
        _access = access;
    }

    /// <summary>
    /// One client's stream of watchers. Ends when the caller goes away or the member stops; a caller that only closes its sending side
    /// keeps getting events.
    /// </summary>
    public async Task Watch(IRequestReader<WatchRequest> requests, IResponseWriter<WatchReply> responses, CallContext context)
    {
        using WatchStream stream = _watches.OpenStream(_member.Now);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.Cancellation, _member.StoppingToken);

        // Disposing the stream is what ends both waits.
        using CancellationTokenRegistration registration = ended.Token.UnsafeRegister(static opened => ((WatchStream)opened!).Dispose(), stream);
        Task reading = ReadRequests(stream, requests, context, ended.Token);
        try
        {
            await WriteResponses(stream, responses, ended.Token);
        }
        finally
        {
            await _member.Environment.CancelAsync(ended);
            await reading;
        }

        throw (_member.State.Stopping ? EtcdErrors.Stopped : EtcdErrors.WatchCanceled).ToException();
    }

    private async Task ReadRequests(WatchStream stream, IRequestReader<WatchRequest> requests, CallContext context, CancellationToken ended)
    {
        try
        {
            while (await requests.ReadAsync(ended) is { } request)
            {
                if (_access.IsOn && request.CreateRequest is { StartRevision: >= 0 } create && await RefusalAsync(create, context) is { } refusal)
                    stream.Refuse($"rpc error: code = {refusal.Code} desc = {refusal.Message}");
                else
                    stream.Handle(request);
                await stream.WaitForRequestSpaceAsync();
            }
        }
        catch (OperationCanceledException)
        {
            // The call has ended, and its caller knows the reason.
        }
        catch
        {
            // Ends the task that writes, which would wait forever otherwise.
            _member.Metrics.StreamFailures.With("receive", "watch").Increment();
            stream.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Counts once for all responses that were sent together: with a thousand watchers, counting each would cost more than sending them.
    /// </summary>
    private void Measure(long events, bool isControl, double seconds)
    {
        if (events > 0)
        {
            _member.Metrics.WatchSend.Observe(seconds);
            _member.Metrics.WatchSendPerEvent.Observe(seconds / events);
        }
        else
        {
            (isControl ? _member.Metrics.WatchSendControl : _member.Metrics.WatchSendProgress).Observe(seconds);
        }
    }

    /// <summary>
    /// Checks the permission when a watcher is created, and not again while it exists, as in etcd. To withdraw it, disconnect the client.
    /// </summary>
    private async ValueTask<EtcdError?> RefusalAsync(WatchCreateRequest request, CallContext context)
    {
        try
        {
            AuthIdentity who = await _access.IdentifyAsync(context);
            return _access.For(who).Check(request) is { } refusal ? _access.Refuse(who, request.Key.Span, refusal).Error : null;
        }
        catch (RefusalException refused)
        {
            return refused.Error;
        }
    }

    private async Task WriteResponses(WatchStream stream, IResponseWriter<WatchReply> responses, CancellationToken ended)
    {
        try
        {
            while (await stream.WaitAsync())
            {
                long events = 0;
                long startedAt = Stopwatch.GetTimestamp();
                bool isControl = false;
                bool found = stream.TryTake(out WatchReply next);
                while (found)
                {
                    WatchReply reply = next;
                    found = stream.TryTake(out next);
                    events += reply.EventCount;
                    isControl |= reply.Created || reply.Canceled;
                    await responses.WriteAsync(reply, ended, moreFollows: found);
                }

                _member.Metrics.WatchEvents.Add(events);
                Measure(events, isControl, Stopwatch.GetElapsedTime(startedAt).TotalSeconds);
            }
        }
        catch (OperationCanceledException)
        {
            // The caller is gone or the member stops.
        }
        catch (IOException failure) when (failure is not CorruptionException)
        {
            _member.Metrics.StreamFailures.With("send", "watch").Increment();
        }
    }
}
