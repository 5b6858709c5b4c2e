using System.Runtime.ExceptionServices;
using Tenet.Client.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Client.Routing;

/// <summary>Decides whether a call gets another attempt, and when. Created only if a call fails or has to wait for an endpoint.</summary>
internal sealed class Repetition(ClientInvoker invoker, string path, object? request, OnceWrite? write, CallOptions options, long startedAt)
{
    private const int AttemptsMax = 100;
    private const double PauseMilliseconds = 25;

    private int _attempts;
    private int _refusals;
    private int _logins;
    private bool _mayHaveRun;
    private string? _lastEndpoint;

    /// <summary>Why the request has not reached a member that can execute it.</summary>
    private CallException? _obstacle;

    /// <summary>True if an attempt may have changed the cluster.</summary>
    public bool MayHaveWritten => _mayHaveRun && RepeatableMethods.Writes(path, request);

    /// <summary>The options for an attempt that starts now. Throws if the deadline has passed.</summary>
    public CallOptions Remaining()
    {
        if (Left() is not { } left)
            return options;
        return left > TimeSpan.Zero ? options with { Timeout = left } : throw TimedOut();
    }

    /// <summary>Waits until an endpoint can take the call, or until the deadline.</summary>
    public async Task<RoutedEndpoint> WaitForEndpointAsync(CancellationToken cancellation)
    {
        EndpointPool pool = invoker.Pool;
        long since = invoker.Time.Milliseconds();
        if (_lastEndpoint is null)
            pool.ConnectNow();
        while (true)
        {
            // Taken first, so that no change between the look and the wait is missed.
            Task changed = pool.Changed;
            cancellation.ThrowIfCancellationRequested();
            invoker.ThrowIfDisposed();
            if (Left() <= TimeSpan.Zero)
            {
                _obstacle = pool.Problem ?? _obstacle;
                throw TimedOut();
            }

            if (write is { IsHopeless: true })
                GiveUpId(write);
            if (pool.TryNext(since, write?.Spent) is { } endpoint)
                return endpoint;
            await changed.WaitAsync(Bounded(pool.RestOfAll(write?.Spent)), invoker.Time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Completes when the next attempt is due. Throws the caller's exception if there is no further attempt.</summary>
    /// <param name="failure">The failure of the attempt.</param>
    /// <param name="endpoint">The endpoint that was called.</param>
    /// <param name="token">The token that was sent.</param>
    /// <param name="cancellation">The caller's cancellation.</param>
    public Task AfterAsync(CallException failure, RoutedEndpoint endpoint, string? token, CancellationToken cancellation)
    {
        _lastEndpoint = endpoint.Channel.Endpoint;
        if (write?.Id is not null && OnceErrors.ReasonIn(failure.Message) is { } reason)
        {
            failure = new CallException(failure.Code, reason);
            if (write.IsOpen)
                EndWithResult(write, failure, _lastEndpoint);
        }

        if (write?.StartsAnew(failure, endpoint) == true)
            return Task.CompletedTask;
        write?.Record(failure, endpoint);
        _mayHaveRun |= FailureKinds.MayHaveRun(failure);
        invoker.ThrowIfDisposed();

        // Only a member that has executed the request sends a response.
        if (failure.IsTooLarge && RepeatableMethods.Writes(path, request))
        {
            _mayHaveRun = true;
            EtcdError lost = LimitErrors.RequestAnswerLost(failure.Message);
            throw new CallException(lost.Code, lost.Message, failure);
        }

        // A caller that sets a limit for one call expects this, so it is not reported.
        if (failure.IsTooLarge && options.ReceiveBytesMax < int.MaxValue)
            ExceptionDispatchInfo.Throw(failure);
        RecordAt(endpoint, failure);
        if (IsObstacle(failure))
        {
            _obstacle = failure;
            return PauseAfterRefusalAsync(cancellation);
        }

        // The client's own timer, which may be a little early by the clock.
        if (failure is { Code: StatusCode.DeadlineExceeded, InnerException: not null } && _obstacle is not null)
            throw TimedOut();

        invoker.Report(new FailedAttempt(path, _lastEndpoint, _attempts++, failure));
        if (invoker.Credentials.IsRefusal(failure.Message) && ++_logins < AttemptsMax)
        {
            invoker.Credentials.Forget(token);
            return Task.CompletedTask;
        }

        if (!MayRepeat(failure))
            ExceptionDispatchInfo.Throw(failure);

        // A repeat may have to outlast an election.
        if (write is { IsOpen: true })
            return PauseAfterRefusalAsync(cancellation);
        int quorum = (invoker.Pool.Count / 2) + 1;
        return _attempts % quorum == 0 ? PauseAsync(PauseMilliseconds, cancellation) : Task.CompletedTask;
    }

    /// <summary>The write was refused when it was applied. That holds for all its attempts.</summary>
    private void EndWithResult(OnceWrite refused, CallException refusal, string endpoint)
    {
        refused.Close();
        _mayHaveRun = false;
        invoker.Report(new FailedAttempt(path, endpoint, _attempts, refusal));
        throw refusal;
    }

    /// <summary>No member can tell what became of the write. Calls for leases go on as they do at etcd.</summary>
    private void GiveUpId(OnceWrite open)
    {
        if (!RepeatableMethods.Contains(path, request))
            throw open.Doubt!;
        open.Close();
    }

    private void RecordAt(RoutedEndpoint endpoint, CallException failure)
    {
        if (failure.Code == StatusCode.Unavailable || IsLearner(failure))
            invoker.Pool.Failed(endpoint, failure);
        if (failure.Code != StatusCode.DeadlineExceeded)
            return;
        endpoint.RecordTimeout(invoker.Time.Milliseconds() - startedAt, failure);

        // Behind a proxy no new connection shows a restore, and the token may be why the call hung.
        if (invoker.Service.HasSimpleToken)
            invoker.Pool.Probe(endpoint);
    }

    private bool IsLearner(CallException failure) => FailureKinds.IsLearner(failure) && invoker.Pool.Count > 1;

    /// <summary>True if the request was certainly not executed, and any call may try again until its deadline.</summary>
    private bool IsObstacle(CallException failure) =>
        failure is { Code: StatusCode.Unavailable, NeverSent: true }
        || IsLearner(failure)
        || (failure.Message == LimitErrors.NotAudited.Message && invoker.Pool.Count > 1)
        || (options.RequiresLeader && failure.Message == EtcdErrors.NoLeader.Message)
        || (options.Waits && FailureKinds.IsNotStarted(failure) && !FailureKinds.IsLearner(failure));

    private bool MayRepeat(CallException failure)
    {
        if (write is { IsOpen: true })
            return OnceWrite.IsWorthRepeating(failure) && (options.Waits || _attempts < AttemptsMax);
        if (!RepeatableMethods.Contains(path, request))
            return false;
        if (options.Waits)
            return FailureKinds.MayHaveRun(failure);

        // A member without a leader fails calls after its own time limit, not the caller's.
        bool mayPass = failure.Code == StatusCode.Unavailable || failure is { Code: StatusCode.DeadlineExceeded, InnerException: null };
        return mayPass && _attempts < AttemptsMax;
    }

    /// <summary>Tries each endpoint once without a pause. After that the pause grows to 200 ms, which an election outlasts anyway.</summary>
    private Task PauseAfterRefusalAsync(CancellationToken cancellation)
    {
        int surplus = ++_refusals - invoker.Pool.Count;
        return surplus <= 0 ? Task.CompletedTask : PauseAsync(PauseMilliseconds * Math.Min(surplus, 8), cancellation);
    }

    private async Task PauseAsync(double milliseconds, CancellationToken cancellation)
    {
        TimeSpan pause = TimeSpan.FromMilliseconds(milliseconds * (0.9 + (0.2 * Random.Shared.NextDouble())));
        await Task.Delay(Bounded(pause), invoker.Time, cancellation).ConfigureAwait(false);

        // An attempt just before the deadline could only turn a certain refusal into an unknown outcome.
        if (Left() < pause)
            throw TimedOut();
    }

    /// <summary>Shortens a wait, which may be infinite, so that it ends with the deadline.</summary>
    private TimeSpan Bounded(TimeSpan wait)
    {
        if (Left() is not { } left || (wait != Timeout.InfiniteTimeSpan && wait < left))
            return wait;
        return left > TimeSpan.Zero ? left : TimeSpan.Zero;
    }

    private TimeSpan? Left() => options.Timeout is { } timeout && timeout != Timeout.InfiniteTimeSpan
        ? timeout - TimeSpan.FromMilliseconds(invoker.Time.Milliseconds() - startedAt)
        : null;

    private CallException TimedOut()
    {
        CallException timeout = CallStatus.DeadlineExceeded(_obstacle);
        CallException attempt = _obstacle is { NeverSent: true }
            ? new(StatusCode.DeadlineExceeded, $"latest balancer error: last connection error: {_obstacle.Message}", _obstacle)
            : timeout;
        if (_obstacle is not null || _attempts == 0)
            invoker.Report(new FailedAttempt(path, _lastEndpoint ?? invoker.Pool.Endpoints[0], _attempts, attempt));
        return timeout;
    }
}
