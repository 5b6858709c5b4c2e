namespace Tenet.Rpc.Listening;

/// <summary>
/// Gives a response extra time after the caller has stopped sending. The caller may have disconnected. It may also have closed only its sending side
/// and still wait for the response, as scripts with <c>nc</c> do; etcd answers them. Kestrel treats both cases as a disconnect.
/// </summary>
internal static class AnswerTime
{
    /// <summary>The extra time. Only a member that cannot serve needs longer for a response.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(5);

    /// <summary>Returns a token that fires this much later than the given one.</summary>
    public static CancellationToken After(CancellationToken closed)
    {
        CancellationTokenSource later = new();
        closed.UnsafeRegister(static later => ((CancellationTokenSource)later!).CancelAfter(Limit), later);
        return later.Token;
    }
}
