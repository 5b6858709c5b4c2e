using Tenet.Protocol.Errors;

namespace Tenet.Rpc.Calls;

/// <summary>
/// Decides why a call was cancelled, for gRPC and for JSON. Clients go on after UNAVAILABLE and give up for good after CANCELLED, so what the server
/// ends must never look like the caller's own wish, whatever the handler made of the cancellation.
/// </summary>
internal static class CallEnd
{
    /// <param name="gone">The caller has cancelled, or its connection is lost: nobody reads the answer.</param>
    /// <param name="unreadable">Why the next request could not be read, if that ended the call.</param>
    /// <param name="stopping">The server stops, and does not wait for calls of this method.</param>
    /// <param name="overdue">The call's time is over.</param>
    public static EtcdError Why(bool gone, EtcdError? unreadable, bool stopping, bool overdue)
    {
        if (gone)
            return Refusals.Canceled;
        if (unreadable is not null)
            return unreadable;
        if (stopping)
            return EtcdErrors.Stopped;
        return overdue ? Refusals.DeadlineExceeded : Refusals.Canceled;
    }
}
