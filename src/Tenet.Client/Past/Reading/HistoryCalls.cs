using Tenet.Client.Calls;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Client.Past.Reading;

/// <summary>Calls that one member may refuse and the next may answer.</summary>
internal static class HistoryCalls
{
    /// <summary>Asks one endpoint after the other.</summary>
    /// <exception cref="CallException">None has answered. It is the refusal that says most.</exception>
    public static async Task<T> FirstAnswerAsync<T>(this IEnumerable<ICallInvoker> endpoints, Func<ICallInvoker, Task<T>> ask)
    {
        List<CallException> refusals = [];
        foreach (ICallInvoker calls in endpoints)
        {
            try
            {
                return await ask(calls);
            }
            catch (CallException refusal) when (refusal.Code is not (StatusCode.PermissionDenied or StatusCode.Unauthenticated))
            {
                refusals.Add(refusal);
            }
        }

        throw refusals.MaxBy(Weight)!;
    }

    /// <summary>Reads a stream until <paramref name="isLast"/> returns true for a response, and returns that.</summary>
    /// <exception cref="CallException">The call failed, or ended earlier.</exception>
    public static async Task<TResponse> ReceiveAsync<TRequest, TResponse>(
        this ClusterLink link, ICallInvoker calls, ClientMethod<TRequest, TResponse> method, TRequest request, Func<TResponse, bool> isLast)
        where TRequest : class
        where TResponse : class
    {
        // A restore may take any time, but a member says at once that it has begun.
        await using Silence silence = new(link);
        try
        {
            await foreach (TResponse response in calls.ServerStreamAsync(method, request, link.Bounded with { Timeout = null }, silence.Token))
            {
                silence.Allow();
                if (isLast(response))
                    return response;
            }
        }
        catch (OperationCanceledException) when (!link.Cancellation.IsCancellationRequested)
        {
            throw new CallException(StatusCode.DeadlineExceeded, "context deadline exceeded");
        }

        throw new CallException(StatusCode.Unavailable, "the member ended the call before the last key");
    }

    /// <summary>Has a member restore keys from its archive, and returns its last response.</summary>
    /// <exception cref="CallException">The call failed.</exception>
    public static Task<ArchivedRangeResponse> ReadArchiveAsync(this ClusterLink link, ICallInvoker calls, ArchivedRangeRequest request, Action<ArchivedRangeResponse>? take = null)
    {
        long keys = 0;
        return link.ReceiveAsync(calls, ClientMethod.Of(Routes.ArchivedRange), request, response =>
        {
            link.Checked(response.Header);
            take?.Invoke(response);
            keys += response.Kvs.Count;
            link.Progress($"Reading the archive: {(response.Progress.Length > 0 ? response.Progress : $"{keys:N0} keys")}");
            return response.IsComplete;
        });
    }

    /// <summary>Says why nothing came from the archive, as a sentence.</summary>
    public static string Explain(CallException refusal) => refusal.Code switch
    {
        StatusCode.Unimplemented => "This endpoint cannot read an archive, because it is etcd, an older Tenet or a gRPC proxy",
        StatusCode.FailedPrecondition => "The member has no archive (--backup-url)",
        StatusCode.OutOfRange or StatusCode.Aborted or StatusCode.ResourceExhausted => $"The archive did not help: {refusal.Message}",
        _ => $"The archive could not be read: {refusal.Message}",
    };

    /// <summary>True if the archive may well have the keys, and only this attempt has failed.</summary>
    public static bool MayPass(CallException refusal) => refusal.Code is StatusCode.Aborted or StatusCode.ResourceExhausted or StatusCode.Unavailable or StatusCode.DeadlineExceeded;

    /// <summary>An answer says more than an endpoint that is down.</summary>
    private static int Weight(CallException refusal) => refusal.Code switch
    {
        StatusCode.Unavailable or StatusCode.DeadlineExceeded => 0,
        StatusCode.Unimplemented => 1,
        StatusCode.FailedPrecondition => 2,
        _ => 3,
    };
}
