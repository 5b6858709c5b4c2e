using System.Diagnostics;
using System.Runtime.CompilerServices;
using Tenet.Foundation;
using Tenet.Foundation.Threads;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Gate;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.Server.Threads;
using Tenet.State.Auth;
using Tenet.State.Watch;

namespace Tenet.Server.Services;

/// <summary>etcdserverpb.Watch (docs/spec/api.md, 2.3).</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class WatchService
{
    /// <summary>After so many responses, a stream that goes on as an errand moves to the thread pool.</summary>
    private const int ErrandResponsesMax = 16;

    private readonly LocalMember _member;
    private readonly EngineState _state;
    private readonly Completions _completions;
    private readonly WatchHub _watches;
    private readonly Authorization _access;
    private readonly SteppedReads _reads;
    private readonly FeatureHooks _hooks;

    internal WatchService(LocalMember member, EngineState state, Completions completions, WatchHub watches, MemberRequests requests, FeatureHooks hooks)
    {
        _hooks = hooks;
        _member = member;
        _state = state;
        _completions = completions;
        _watches = watches;
        _access = requests.Access;
        _reads = requests.Stepped;
    }

    /// <summary>
    /// One client's stream of watchers. Ends when the caller goes away or the member stops; a caller that only closes its sending side
    /// keeps getting events.
    /// </summary>
    public async Task Watch(IRequestReader<WatchRequest> requests, IResponseWriter<WatchReply> responses, CallContext context)
    {
        using WatchStream stream = _watches.OpenStream(_member.Now);
        stream.Account = context.Account;
        stream.OnlySends = context.OnlySendsAnswer;
        context.Account.Watches = stream;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.Cancellation, _member.StoppingToken);

        // Disposing the stream is what ends both waits.
        using CancellationTokenRegistration registration = ended.Token.UnsafeRegister(static opened => ((WatchStream)opened!).Dispose(), stream);
        Task reading = ReadRequests(stream, requests, context, ended.Token);
        try
        {
            await WriteResponses(stream, responses, new ConditionalCallContext(context, ended.Token));
        }
        finally
        {
            await _completions.CancelAsync(ended);
            await reading;
        }

        if (stream.Damage is { } damage)
            throw _reads.Report(damage);
        throw (_state.Stopping ? EtcdErrors.Stopped : EtcdErrors.WatchCanceled).ToException();
    }

    private async Task ReadRequests(WatchStream stream, IRequestReader<WatchRequest> requests, CallContext context, CancellationToken ended)
    {
        try
        {
            while (await requests.ReadAsync(ended) is { } request)
            {
                if (request.CreateRequest is { } create)
                    await CreateAsync(stream, request, create, context);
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

    /// <summary>Creates a watcher, or answers why not. <see cref="OpenCalls"/> checks it again after each change of users.</summary>
    private async ValueTask CreateAsync(WatchStream stream, WatchRequest request, WatchCreateRequest create, CallContext context)
    {
        // The bytes of a stream count for the prefix of its first watcher.
        context.Account.Key ??= create.Key;
        AuthView users = _access.View;
        EtcdError? refusal = users.Enabled && create.StartRevision >= 0 ? await RefusalAsync(create, context) : null;

        // The watchers of a lock or an election are part of that call, which has its own line.
        if (_hooks.Calls is not null && context.Method == Routes.Watch.Path)
            refusal = await _hooks.Calls.RecordWatcherAsync(create, context, refusal);
        if (refusal is not null)
        {
            stream.Refuse(create, OpenCalls.CancelReason(refusal));
            return;
        }

        stream.Handle(request);

        // A change of users since the check above has not seen this watcher.
        if (!ReferenceEquals(users, _access.View))
            OpenCalls.CancelForbidden(stream, _access.View, context.Account.User ?? _access.CertifiedUserOf(context));
    }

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

    /// <summary>A thread that applies entries must not be kept by a stream that has much to send.</summary>
    private static ConfiguredTaskAwaitable LeaveErrandAsync() =>
        Task.CompletedTask.ConfigureAwait(Errands.AreRunning ? ConfigureAwaitOptions.ForceYielding : ConfigureAwaitOptions.None);

    /// <summary>Sends a large response piece by piece.</summary>
    /// <returns>The number of events.</returns>
    private async ValueTask<long> WriteLargeAsync(EventMessages messages, ICursorWriter responses, CallContext context)
    {
        using (messages)
        {
            if (!messages.IsBrief)
                await LeaveErrandAsync();
            long events = 0;
            do
            {
                await _reads.RunAsync(messages.Measure(context.Account), context);
                if (messages.EventCount > 0)
                    await responses.WriteAsync(_reads.CursorOf(messages, context.Account, owns: false), context.Cancellation);
                events += messages.EventCount;
            }
            while (messages.MoveNext());
            return events;
        }
    }

    private async Task WriteResponses(WatchStream stream, IResponseWriter<WatchReply> responses, CallContext context)
    {
        ICursorWriter pieces = responses.ForCursors(context.Account);
        CancellationToken ended = context.Cancellation;
        try
        {
            int sent = 0;
            while (true)
            {
                ValueTask<bool> arrival = stream.WaitAsync();
                if (!arrival.IsCompleted)
                    sent = 0;
                if (!await arrival)
                    return;
                long events = 0;
                long startedAt = Stopwatch.GetTimestamp();
                bool isControl = false;
                while (stream.TryDequeue(out WatchReply reply, out bool moreFollows))
                {
                    if (++sent % ErrandResponsesMax == 0)
                        await LeaveErrandAsync();
                    isControl |= reply.Created || reply.Canceled;
                    if (stream.Open(reply) is { } large)
                    {
                        events += await WriteLargeAsync(large, pieces, context);
                    }
                    else
                    {
                        events += reply.EventCount;
                        await responses.WriteAsync(reply, ended, moreFollows);
                    }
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
