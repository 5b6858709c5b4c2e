using Tenet.Protocol.Errors;

namespace Tenet.Rpc.Calls;

/// <summary>
/// Decides why a call was cancelled, for gRPC and for JSON. Clients retry after UNAVAILABLE but give up after CANCELLED. So a call that the server
/// ends must never look as if the caller had cancelled it, whichever exception the handler throws.
/// </summary>
internal static class CallEnd
{
    /// <param name="gone">The caller has cancelled, or its connection is lost: the response will not be read.</param>
    /// <param name="unreadable">Why the next request could not be read, if that ended the call.</param>
    /// <param name="stopping">The server stops, and does not wait for calls of this method.</param>
    /// <param name="overdue">The call's deadline has passed.</param>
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
