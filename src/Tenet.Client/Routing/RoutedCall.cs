using System.Runtime.ExceptionServices;
using Tenet.Client.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Client.Routing;

/// <summary>One call through its attempts. It finds the token, endpoint and ID for each, and does what <see cref="RetryDecision"/> says after a failure.</summary>
internal sealed class RoutedCall(ClientInvoker invoker, string path, object? request, CallOptions options, CancellationToken cancellation)
{
    private readonly long _startedAt = invoker.Time.Milliseconds();
    private RetryState _state;
    private WriteId? _id;
    private string? _lastEndpoint;

    /// <summary>Until then, attempts get the caller's own options, whose headers a channel keeps.</summary>
    private bool _hasWaited;

    /// <summary>The endpoints at which another repeat of the open write is of no use.</summary>
    private HashSet<RoutedEndpoint>? _spent;

    /// <summary>The path for an attempt with an ID; null if the call takes none.</summary>
    public string? PathWithId { get; } = RepeatableMethods.PathWithId(path, request);

    private EndpointPool Pool => invoker.Pool;

    /// <summary>Waits until the next attempt can be made. Throws if there is none.</summary>
    public async ValueTask<ClientInvoker.Attempt> NextAsync()
    {
        while (true)
        {
            invoker.ThrowIfDisposed();
            ValueTask<string?> login = invoker.TokenAsync(path, Remaining(), cancellation);
            _hasWaited |= !login.IsCompleted;
            string? token = await login.ConfigureAwait(false);
            RoutedEndpoint? endpoint = _hasWaited ? null : Pool.TryNext(_startedAt);
            if (endpoint is null)
            {
                endpoint = await WaitForEndpointAsync().ConfigureAwait(false);

                // A probe may have dropped the token meanwhile.
                if (token is not null && !invoker.Credentials.TryGet(out token))
                    continue;
            }

            string? ticket = null;
            if (PathWithId is not null && _state is { IsOpen: false, StaysPlain: false } && !Pool.Tickets.TryGet(endpoint, options, token, out ticket))
            {
                _hasWaited = true;
                (ticket, CallException? failure) = await Pool.Tickets.AskAsync(endpoint, Remaining(), token, cancellation).ConfigureAwait(false);
                if (failure is { Code: StatusCode.Unavailable or StatusCode.DeadlineExceeded })
                {
                    await AfterAsync(Sent.TicketQuestion, failure, endpoint, token).ConfigureAwait(false);
                    continue;
                }
            }

            _id = _state.IsOpen ? _id! with { IsRepeat = true } : ticket is null ? null : WriteId.New(ticket);
            return new(endpoint, _id is null ? Remaining() : Remaining() with { WriteId = _id }, token, cancellation);
        }
    }

    /// <summary>Completes when the next attempt is due. Throws if there is none.</summary>
    public Task AfterAsync(ClientInvoker.Attempt attempt, CallException failure) => AfterAsync(_id is null ? Sent.Plain : Sent.WithId, failure, attempt.Endpoint, attempt.Token);

    /// <summary>Gets the caller's exception for the failure that has ended the call.</summary>
    public CallException Conclude(CallException last) =>
        FailureKinds.Typed(RetryDecision.Conclude(_state, last), path, _state.MayHaveRun && RepeatableMethods.Writes(path, request)).Explained(invoker.Caller, request);

    private Task AfterAsync(Sent sent, CallException failure, RoutedEndpoint endpoint, string? token)
    {
        RetryFacts facts = new(sent, RepeatableMethods.Writes(path, request), RepeatableMethods.Contains(path, request), options, Pool.Count, invoker.Credentials.IsRefusal(failure));
        RetryStep step = RetryDecision.After(_state, facts, failure);
        int earlierFailures = _state.Failures;
        (_state, _lastEndpoint, _hasWaited) = (step.State, endpoint.Channel.Endpoint, true);
        invoker.ThrowIfDisposed();
        RecordAt(endpoint, step.Failure);
        if (_state.Failures > earlierFailures)
            invoker.Report(new FailedAttempt(path, _lastEndpoint, earlierFailures, step.Failure));
        switch (step.Move)
        {
            case RetryMove.Fail:
                ExceptionDispatchInfo.Throw(step.Failure);
                break;
            case RetryMove.TimeOut:
                throw TimedOut(_state.Obstacle);
            case RetryMove.RepeatElsewhere:
                (_spent ??= []).Add(endpoint);
                break;
            case RetryMove.LogIn:
                invoker.Credentials.Forget(token);
                break;
            case RetryMove.DropTicket:
                Pool.Tickets.Drop(_id!.Ticket);
                break;
            case RetryMove.SuspendIds:
                Pool.Tickets.Drop(_id!.Ticket);
                Pool.Tickets.Avoid(endpoint, WriteTickets.FreshMilliseconds);
                break;
            case RetryMove.AvoidIds:
                Pool.Tickets.Avoid(endpoint, WriteTickets.OldMilliseconds);
                break;
        }

        return step.PauseMilliseconds > 0 ? PauseAsync(step.PauseMilliseconds) : Task.CompletedTask;
    }

    /// <summary>Tells the pool what the failure says about the endpoint, for all calls.</summary>
    private void RecordAt(RoutedEndpoint endpoint, CallException failure)
    {
        if (failure.Code == StatusCode.Unavailable || (FailureKinds.IsLearner(failure) && Pool.Count > 1))
            Pool.Failed(endpoint, failure);
        if (failure.Code != StatusCode.DeadlineExceeded)
            return;
        endpoint.RecordTimeout(invoker.Time.Milliseconds() - _startedAt, failure);

        // Behind a proxy no new connection shows a restore, and the token may be why the call hung.
        if (invoker.Service.HasSimpleToken)
            Pool.Probe(endpoint);
    }

    /// <summary>Waits until an endpoint can take the call, or until the deadline.</summary>
    private async Task<RoutedEndpoint> WaitForEndpointAsync()
    {
        _hasWaited = true;
        long since = invoker.Time.Milliseconds();
        if (_lastEndpoint is null)
            Pool.ConnectNow();
        while (true)
        {
            // Taken first, so that no change between the look and the wait is missed.
            Task changed = Pool.Changed;
            cancellation.ThrowIfCancellationRequested();
            invoker.ThrowIfDisposed();
            if (Left() <= TimeSpan.Zero)
                throw TimedOut(Pool.Problem ?? _state.Obstacle);

            // No member can tell what became of the write. Calls for leases go on without an ID, as they do at etcd.
            if (_spent is { } spent && Pool.InUse.All(one => spent.Contains(one) || one.LastFailure is { NeverSent: true } || one.IsLearner || Pool.IsForeign(one)))
            {
                _state = RepeatableMethods.Contains(path, request) ? _state with { Doubt = null, StaysPlain = true } : throw _state.Doubt!;
                _spent = null;
            }

            if (Pool.TryNext(since, _spent) is { } endpoint)
                return endpoint;
            await changed.WaitAsync(Bounded(Pool.RestOfAll(_spent)), invoker.Time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task PauseAsync(int milliseconds)
    {
        TimeSpan pause = TimeSpan.FromMilliseconds(milliseconds * (0.9 + (0.2 * Random.Shared.NextDouble())));
        await Task.Delay(Bounded(pause), invoker.Time, cancellation).ConfigureAwait(false);

        // An attempt just before the deadline could only turn a certain refusal into an unknown outcome.
        if (Left() < pause)
            throw TimedOut(_state.Obstacle);
    }

    /// <summary>The options for an attempt that starts now. Throws if the deadline has passed.</summary>
    private CallOptions Remaining()
    {
        if (!_hasWaited || Left() is not { } left)
            return options;
        return left > TimeSpan.Zero ? options with { Timeout = left } : throw TimedOut(_state.Obstacle);
    }

    /// <summary>Shortens a wait, which may be infinite, so that it ends with the deadline.</summary>
    private TimeSpan Bounded(TimeSpan wait)
    {
        if (Left() is not { } left || (wait != Timeout.InfiniteTimeSpan && wait < left))
            return wait;
        return left > TimeSpan.Zero ? left : TimeSpan.Zero;
    }

    private TimeSpan? Left() => options.Timeout is { } timeout && timeout != Timeout.InfiniteTimeSpan
        ? timeout - TimeSpan.FromMilliseconds(invoker.Time.Milliseconds() - _startedAt)
        : null;

    private CallException TimedOut(CallException? obstacle)
    {
        CallException timeout = CallStatus.DeadlineExceeded(obstacle);
        CallException attempt = obstacle is { NeverSent: true }
            ? new(StatusCode.DeadlineExceeded, $"latest balancer error: last connection error: {obstacle.Message}", obstacle)
            : timeout;
        if (obstacle is not null || _state.Failures == 0)
            invoker.Report(new FailedAttempt(path, _lastEndpoint ?? Pool.Endpoints[0], _state.Failures, attempt));
        return timeout;
    }
}
