using System.Diagnostics;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Protocol.Errors;

namespace Tenet.Ctl.Connection;

/// <summary>The calls of a command that frees space. A member at its limit lets them wait, or refuses them for a while.</summary>
internal sealed class BulkCalls(Session session, GlobalFlags flags)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(2);

    private readonly TimeSpan _timeout = flags.CommandTimeout.IsGiven ? flags.CommandTimeout.Value : TimeSpan.FromMinutes(5);

    public CallOptions Options => new() { Timeout = _timeout };

    /// <summary>Sends a request, and repeats it while the member says that it has not executed it.</summary>
    /// <exception cref="CallException">The call failed.</exception>
    public async Task<TResponse> CallAsync<TRequest, TResponse>(ClientMethod<TRequest, TResponse> method, TRequest request, CallOptions? options = null)
        where TRequest : class
        where TResponse : class
    {
        long startedAt = Stopwatch.GetTimestamp();
        while (true)
        {
            try
            {
                return await session.TryCallAsync(method, request, options ?? Options);
            }
            catch (CallException refusal) when (FailureKinds.IsNotStarted(refusal) && !FailureKinds.IsLearner(refusal) && HasTime(startedAt))
            {
                await PauseAsync();
            }
        }
    }

    /// <summary>Waits for the command's work while a member answers. The work's own calls would wait for a lost one until their long timeout.</summary>
    /// <exception cref="CallException">The work has failed, or no member has answered within the usual timeout.</exception>
    public async Task WhileReachableAsync(Task work)
    {
        while (true)
        {
            await work.WaitAsync(ProbeInterval).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (work.IsCompleted)
                break;
            try
            {
                await await Task.WhenAny(work, session.Calls.UnaryAsync(ClusterMethods.MemberList, new(), session.Bounded, session.Cancellation));
            }
            catch (CallException refusal) when (refusal.Code != StatusCode.DeadlineExceeded && ConnectionFault.Of(refusal) is null)
            {
                // A refusal is an answer too.
            }
        }

        await work;
    }

    public bool HasTime(long startedAt) => Stopwatch.GetElapsedTime(startedAt) < _timeout;

    public Task PauseAsync() => Task.Delay(Pause, session.Cancellation);
}
