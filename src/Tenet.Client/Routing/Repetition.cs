using System.Diagnostics.CodeAnalysis;
using System.Runtime.ExceptionServices;
using Tenet.Client.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Client.Routing;

/// <summary>Decides after a failed attempt of a call whether another attempt follows, and when. Created only after a failure.</summary>
internal sealed class Repetition(ClientInvoker invoker, string path, CallOptions options, long startedAt)
{
    private const int AttemptsMax = 100;
    private const double PauseMilliseconds = 25;

    private int _attempts;
    private CallException? _lastConnectionError;

    /// <summary>
    /// Completes when the next attempt is due, with its options. Throws the caller's exception if there is no further attempt.
    /// </summary>
    /// <param name="failure">The failure of the attempt.</param>
    /// <param name="endpoint">The endpoint that was called.</param>
    /// <param name="token">The token that was sent.</param>
    /// <param name="cancellation">The caller's cancellation.</param>
    public async Task<CallOptions> AfterAsync(CallException failure, RoutedEndpoint endpoint, string? token, CancellationToken cancellation)
    {
        // A caller that sets a limit for one call expects this, so it is not reported.
        if (failure.IsTooLarge && options.ReceiveBytesMax < int.MaxValue)
            ExceptionDispatchInfo.Throw(failure);
        if (failure.Code == StatusCode.Unavailable)
            endpoint.Failed(failure);
        else if (failure.Code == StatusCode.DeadlineExceeded)
            endpoint.RecordTimeout(invoker.Time.Milliseconds() - startedAt, failure);
        if (failure is { Code: StatusCode.Unavailable, NeverSent: true })
        {
            _lastConnectionError = failure;
            if (invoker.Pool is { Source: { } source, IsUnreachable: true })
                source.ReportUnreachable();
            // Waits for an endpoint that can be reached, until the caller's deadline.
            await PauseAsync(invoker.Pool.RestOfAll(), endpoint, cancellation).ConfigureAwait(false);
            return Remaining(endpoint);
        }

        // The client's own timer, which may be a little early by the clock.
        if (failure is { Code: StatusCode.DeadlineExceeded, InnerException: not null } && _lastConnectionError is not null)
            TimedOut(endpoint);

        invoker.Report(new FailedAttempt(path, endpoint.Channel.Endpoint, _attempts++, failure));
        if (_attempts < AttemptsMax)
        {
            if (invoker.Credentials.IsRefusal(failure.Message))
            {
                invoker.Credentials.Forget(token);
                return Remaining(endpoint);
            }

            if (failure.Message == EtcdErrors.NotSupportedForLearner.Message && invoker.Pool.Count > 1 && _attempts < 2 * invoker.Pool.Count)
            {
                // Other callers advance the pool too, so without a pause the next attempt could meet the learner again.
                endpoint.Failed(failure);
                return Remaining(endpoint);
            }

            if (MayPass(failure) && RepeatableMethods.Contains(path))
            {
                int quorum = (invoker.Pool.Count / 2) + 1;
                if (_attempts % quorum == 0)
                    await PauseAsync(TimeSpan.FromMilliseconds(PauseMilliseconds * (0.9 + (0.2 * Random.Shared.NextDouble()))), endpoint, cancellation).ConfigureAwait(false);
                return Remaining(endpoint);
            }
        }

        ExceptionDispatchInfo.Throw(failure);
        return options;
    }

    /// <summary>
    /// True if the next attempt may succeed because the condition is temporary. A member without a leader fails writes after its own time
    /// limit, not the caller's.
    /// </summary>
    private static bool MayPass(CallException failure) => failure.Code == StatusCode.Unavailable || failure is { Code: StatusCode.DeadlineExceeded, InnerException: null };

    private async Task PauseAsync(TimeSpan pause, RoutedEndpoint endpoint, CancellationToken cancellation)
    {
        if (pause > TimeSpan.Zero)
        {
            TimeSpan wait = Left() is { } left && left < pause ? left : pause;
            await Task.Delay(wait > TimeSpan.Zero ? wait : TimeSpan.Zero, invoker.Time, cancellation).ConfigureAwait(false);
        }

        if (Left() is { } rest && rest <= TimeSpan.Zero)
            TimedOut(endpoint);
    }

    private CallOptions Remaining(RoutedEndpoint endpoint)
    {
        if (Left() is not { } left)
            return options;
        if (left <= TimeSpan.Zero)
            TimedOut(endpoint);
        return options with { Timeout = left };
    }

    private TimeSpan? Left() => options.Timeout is { } timeout && timeout != Timeout.InfiniteTimeSpan
        ? timeout - TimeSpan.FromMilliseconds(invoker.Time.Milliseconds() - startedAt)
        : null;

    [DoesNotReturn]
    private void TimedOut(RoutedEndpoint endpoint)
    {
        if (_lastConnectionError is { } last)
        {
            CallException attempt = new(StatusCode.DeadlineExceeded, $"latest balancer error: last connection error: {last.Message}", last);
            invoker.Report(new FailedAttempt(path, endpoint.Channel.Endpoint, _attempts, attempt));
        }

        throw CallStatus.DeadlineExceeded(_lastConnectionError);
    }
}
