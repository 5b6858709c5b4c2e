using System.Diagnostics;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Ctl.Members;

/// <summary>Changes the membership.</summary>
internal static class MemberChanges
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>Members count as connected after five seconds; until then, changes are refused.</summary>
    private static readonly TimeSpan ConnectingMax = TimeSpan.FromSeconds(15);

    /// <summary>Repeats what is refused because a member has not been connected for long enough.</summary>
    public static async Task<TResponse> MakeAsync<TRequest, TResponse>(
        ClientInvoker calls, ClientMethod<TRequest, TResponse> method, TRequest request, CallOptions options, CancellationToken cancellation)
        where TRequest : class
        where TResponse : class
    {
        long startedAt = Stopwatch.GetTimestamp();
        while (true)
        {
            try
            {
                // The answer tells whether the change was made, so an interruption waits for it.
                return await calls.UnaryAsync(method, request, options, CancellationToken.None);
            }
            catch (CallException refusal) when (refusal.Message == EtcdErrors.UnhealthyCluster.Message && Stopwatch.GetElapsedTime(startedAt) < ConnectingMax)
            {
                await Task.Delay(Pause, cancellation);
            }
        }
    }
}
