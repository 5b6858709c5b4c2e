using Tenet.Client.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Client;

/// <summary>Gives a failure the type by which callers tell it from others. Code and text of etcd's calls stay etcd's.</summary>
internal static class FailureKinds
{
    private const string OwnCalls = "/tenetpb.";

    /// <summary>Temporary refusals that a member gives before it proposes anything.</summary>
    private static readonly HashSet<string> s_notStarted =
    [
        LimitErrors.NotAudited.Message,
        EtcdErrors.NoLeader.Message, EtcdErrors.TooManyRequests.Message, EtcdErrors.NotCapable.Message, EtcdErrors.UnhealthyCluster.Message,
        EtcdErrors.NotSupportedForLearner.Message, "raft proposal dropped",
    ];

    /// <summary>Interruptions that etcd sends with the code UNKNOWN, or that its gRPC proxy passes on with that code.</summary>
    private static readonly HashSet<string> s_interrupted =
    [
        EtcdErrors.ContextDeadlineExceeded.Message, "context canceled", "raft: stopped", EtcdErrors.Stopped.Message, EtcdErrors.LeaderChanged.Message,
        EtcdErrors.Timeout.Message, EtcdErrors.TimeoutDueToLeaderFail.Message, EtcdErrors.TimeoutDueToConnectionLost.Message,
        EtcdErrors.TimeoutWaitAppliedIndex.Message,
    ];

    private static readonly HashSet<string> s_denied =
    [
        EtcdErrors.AuthFailed.Message, EtcdErrors.UserNameIsEmpty.Message, EtcdErrors.AuthOldRevision.Message, EtcdErrors.NoPasswordUser.Message,
        EtcdErrors.PermissionDenied.Message, EtcdErrors.InvalidAuthToken.Message,
    ];

    public static ClientDisposedException Disposed(Exception? inner = null) => new(StatusCode.Cancelled, CallStatus.Closing, inner);

    /// <summary>True if the failure leaves open whether the member has executed the request.</summary>
    public static bool MayHaveRun(CallException failure) => !failure.NeverSent && !s_notStarted.Contains(failure.Message) && IsTemporary(failure);

    /// <summary>True if the member has not executed the request, and may do so later.</summary>
    public static bool IsNotStarted(CallException failure) => s_notStarted.Contains(failure.Message);

    /// <summary>True if a learner has refused the request. For a stream, Tenet adds advice to etcd's text.</summary>
    public static bool IsLearner(CallException failure) => failure.Message.StartsWith(EtcdErrors.NotSupportedForLearner.Message, StringComparison.Ordinal);

    public static bool IsDenied(CallException failure) => failure.Code is StatusCode.PermissionDenied or StatusCode.Unauthenticated || s_denied.Contains(failure.Message);

    /// <summary>True if the caller's credentials were refused, and not the path, as by a gateway.</summary>
    public static bool IsAboutUser(CallException failure) => failure.Code == StatusCode.Unauthenticated || s_denied.Contains(failure.Message);

    /// <summary>True if the failure is a state of the network or the member, and no answer to the request.</summary>
    public static bool IsTemporary(CallException failure) =>
        failure.Code is StatusCode.Unavailable or StatusCode.DeadlineExceeded or StatusCode.Cancelled or StatusCode.Internal
        || s_notStarted.Contains(failure.Message)
        || s_interrupted.Contains(failure.Message);

    /// <param name="failure">The failure that ends a call.</param>
    /// <param name="mayHaveWritten">True if any attempt of the call may have changed the cluster.</param>
    public static CallException Typed(CallException failure, bool mayHaveWritten = false)
    {
        (StatusCode code, string text, Exception? inner, bool neverSent) = (failure.Code, failure.Message, failure.InnerException, failure.NeverSent);
        if (OnceErrors.RevisionIn(code, text) is { } revision)
            return new AnswerLostException(code, text, revision, inner);
        if (mayHaveWritten && IsTemporary(failure))
            return new OutcomeUnknownException(code, text, inner);
        if (failure.IsDisposal || failure is ClientDisposedException)
            return new ClientDisposedException(code, text, inner) { NeverSent = neverSent };
        if (IsTemporary(failure))
            return new UnavailableException(code, text, inner) { NeverSent = neverSent, Fault = failure.Fault };
        if (IsDenied(failure))
            return new AccessDeniedException(code, text, inner);
        if (text == EtcdErrors.Compacted.Message)
            return new RevisionCompactedException(code, text, inner);
        if (IsFull(failure))
            return new NoSpaceException(code, text, inner);
        if (IsTooLarge(failure))
            return new TooLargeException(code, text, inner) { NeverSent = neverSent, IsTooLarge = failure.IsTooLarge };
        return failure;
    }

    /// <summary>Like <see cref="Typed(CallException, bool)"/>, and also tells a call of Tenet's own that the endpoint lacks.</summary>
    public static CallException Typed(CallException failure, string path, bool mayHaveWritten = false)
    {
        if (failure.Code != StatusCode.Unimplemented || !path.StartsWith(OwnCalls, StringComparison.Ordinal))
            return Typed(failure, mayHaveWritten);
        return new UnsupportedException(failure.Code, $"this endpoint cannot answer {path}: it is etcd, an older Tenet or a gRPC proxy ({failure.Message})", failure.InnerException);
    }

    private static bool IsFull(CallException failure) =>
        failure.Message == EtcdErrors.NoSpace.Message
        || IsExhausted(failure, "memory limit")
        || IsFullPrefix(failure)
        || IsExhausted(failure, "the disk of this member is full")
        || IsExhausted(failure, "no space to record the deletion");

    private static bool IsTooLarge(CallException failure) =>
        failure.Message == EtcdErrors.RequestTooLarge.Message
        || failure.Message == EtcdErrors.TooManyOps.Message
        || IsExhausted(failure, "larger than max")
        || IsExhausted(failure, "fit into the memory")
        || IsExhausted(failure, "this proxy can hold");

    /// <summary>True if the quota of a prefix has refused a write. Nothing was written then.</summary>
    public static bool IsFullPrefix(CallException failure) => IsExhausted(failure, "prefix quota exceeded");

    /// <summary>gRPC's and Tenet's own limits share one code, and their texts have numbers and advice.</summary>
    private static bool IsExhausted(CallException failure, string words) => failure.Code == StatusCode.ResourceExhausted && failure.Message.Contains(words, StringComparison.Ordinal);
}
