using Tenet.Foundation.Logging;
using Tenet.Protocol.Errors;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.State.Members;

namespace Tenet.Server.Requests;

/// <summary>
/// One call that only the leader can answer. It runs here or at the leader, until there is an answer or the request timeout has passed. A leader
/// that has been replaced may never answer, so its successor is asked at once. Only for calls that are safe to repeat.
/// </summary>
internal sealed class LeaderCall<T>(LocalMember member, EngineState state, LeaderChanges leaderChanges, IPeerTransport peers, Leadership leadership)
    where T : class
{
    /// <summary>Between two tries to reach the leader.</summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Answers the call on this member, which leads. Null means: ask again.</summary>
    public required Func<CancellationToken, ValueTask<T?>> Here { get; init; }

    /// <summary>Forwards the call to a peer URL of the leader.</summary>
    public required Func<IPeerClient, string, CancellationToken, Task<T>> There { get; init; }

    /// <summary>The log line for a try that failed.</summary>
    public required string FailureLine { get; init; }

    /// <summary>Whether a refusal of the leader ends the call. After any other the leader is asked again.</summary>
    public Predicate<EtcdError> IsFinal { get; init; } = static _ => false;

    /// <summary>True if a try was sent and has no final answer: it may have been carried out, or may still be.</summary>
    public bool HasOpenTry { get; private set; }

    /// <exception cref="RefusalException">The leader refuses, the time is up, or the member stops.</exception>
    /// <exception cref="OperationCanceledException">The caller gave up.</exception>
    public async ValueTask<T> RunAsync(CancellationToken cancellation)
    {
        using Deadline deadline = new(member.Clock, member.Options.RequestTimeout, cancellation, member.StoppingToken);
        try
        {
            while (true)
            {
                T? answer = state.IsLeader ? await Here(deadline.Token) : await ForwardAsync(deadline.Token);
                if (answer is not null)
                    return answer;
                await Task.Delay(RetryInterval, member.Clock, deadline.Token);
            }
        }
        catch (OperationCanceledException) when (deadline.IsOver && !cancellation.IsCancellationRequested)
        {
            throw deadline.Refusal.ToException();
        }
    }

    private async ValueTask<T?> ForwardAsync(CancellationToken cancellation)
    {
        CancellationToken replaced = leaderChanges.Next;
        ClusterMember leader = await leadership.WaitLeaderAsync(cancellation);
        if (leader.Id == member.MemberId || replaced.IsCancellationRequested)
            return null;
        using var wanted = CancellationTokenSource.CreateLinkedTokenSource(replaced, cancellation);
        foreach (string url in leader.PeerUrls)
        {
            try
            {
                return await There(peers.Client, url, wanted.Token);
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                HasOpenTry = true;
                return null;
            }
            catch (Exception failure) when (failure is PeerRequestException || failure is RefusalException refusal && !IsFinal(refusal.Error))
            {
                HasOpenTry |= failure is not PeerRequestException { IsUnsent: true };
                member.Log.Debug(FailureLine, new LogField("address", url), new LogField("error", failure.Message));
            }
        }

        return null;
    }
}
