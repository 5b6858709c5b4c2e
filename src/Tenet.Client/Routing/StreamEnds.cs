using Tenet.Client.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Client.Routing;

/// <summary>Decides which ends of a long stream are only the end of its connection, so that its owner opens another stream.</summary>
internal static class StreamEnds
{
    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan PauseMax = TimeSpan.FromMilliseconds(500);

    /// <summary>True if a stream that ended like this may be opened again.</summary>
    public static bool MayReopen(CallException end, ClientInvoker invoker) => !invoker.IsDisposed && !IsAtOnlyLearner(end, invoker) && end.Reason != Reason.NoGrpc &&
        (end.Code is StatusCode.Unavailable or StatusCode.Internal or StatusCode.Cancelled
         || end.Reason == Reason.NotCapable
         || FailureKinds.IsLearner(end)
         || invoker.Credentials.IsRefusal(end));

    /// <summary>True if the only endpoint is a learner. A standby stays one, so the stream's owner would wait for ever.</summary>
    private static bool IsAtOnlyLearner(CallException end, ClientInvoker invoker) => FailureKinds.IsLearner(end) && invoker.Pool.Count == 1;

    /// <summary>Waits before a stream is opened again. The wait grows with each failure in a row.</summary>
    public static Task PauseAsync(int failures, TimeProvider time, CancellationToken cancellation) => Task.Delay(Pause(failures), time, cancellation);

    public static TimeSpan Pause(int failures)
    {
        TimeSpan pause = PauseMin * (1 << Math.Min(failures, 10));
        return pause < PauseMax ? pause : PauseMax;
    }
}
