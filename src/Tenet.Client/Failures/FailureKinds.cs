using Tenet.Client.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Client;

/// <summary>Gives a failure the type by which callers tell it from others. Code and text of etcd's calls stay etcd's.</summary>
internal static class FailureKinds
{
    private const string OwnCalls = "/tenetpb.";

    public static ClientDisposedException Disposed(Exception? inner = null) => new(StatusCode.Cancelled, CallStatus.Closing, inner);

    /// <summary>True if the failure leaves open whether the member has executed the request.</summary>
    public static bool MayHaveRun(CallException failure) => !failure.NeverSent && !IsNotStarted(failure) && IsTemporary(failure);

    /// <summary>True if the member has not executed the request, and may do so later.</summary>
    public static bool IsNotStarted(CallException failure) => failure.Reason is Reason.NoLeader or Reason.Busy or Reason.NotCapable or Reason.NotAudited or Reason.Learner;

    public static bool IsLearner(CallException failure) => failure.Reason == Reason.Learner;

    public static bool IsDenied(CallException failure) => failure.Code == StatusCode.PermissionDenied || IsAboutUser(failure);

    /// <summary>True if the caller's credentials were refused, and not the path, as by a gateway.</summary>
    public static bool IsAboutUser(CallException failure) =>
        failure.Code == StatusCode.Unauthenticated
        || failure.Reason is Reason.LoginFailed or Reason.NoPasswordUser or Reason.NoUser or Reason.InvalidToken or Reason.OldAuthRevision or Reason.PermissionDenied;

    /// <summary>True if the failure is a state of the network or the member, and no answer to the request.</summary>
    public static bool IsTemporary(CallException failure) =>
        failure.Code is StatusCode.Unavailable or StatusCode.DeadlineExceeded or StatusCode.Cancelled or StatusCode.Internal
        || failure.Reason == Reason.Interrupted
        || IsNotStarted(failure);

    /// <param name="failure">The failure that ends a call.</param>
    /// <param name="mayHaveWritten">True if any attempt of the call may have changed the cluster.</param>
    public static CallException Typed(CallException failure, bool mayHaveWritten = false)
    {
        (StatusCode code, string text, Exception? inner, bool neverSent) = (failure.Code, failure.Message, failure.InnerException, failure.NeverSent);
        return failure.Reason switch
        {
            Reason.AnswerLostForGood => new AnswerLostException(code, text, Reasons.RevisionIn(failure), inner),
            _ when mayHaveWritten && IsTemporary(failure) => new OutcomeUnknownException(code, text, inner),
            _ when failure.IsDisposal || failure is ClientDisposedException => new ClientDisposedException(code, text, inner) { NeverSent = neverSent },
            _ when IsTemporary(failure) => new UnavailableException(code, text, inner) { NeverSent = neverSent, Fault = failure.Fault },
            _ when IsDenied(failure) => new AccessDeniedException(code, text, inner),
            Reason.Compacted => new RevisionCompactedException(code, text, inner),
            Reason.NoSpace or Reason.FullPrefix => new NoSpaceException(code, text, inner),
            Reason.TooLarge or Reason.TooManyOperations => new TooLargeException(code, text, inner) { NeverSent = neverSent, IsTooLarge = failure.IsTooLarge },
            _ => failure,
        };
    }

    /// <summary>Like <see cref="Typed(CallException, bool)"/>, and also tells a call of Tenet's own that the endpoint lacks.</summary>
    public static CallException Typed(CallException failure, string path, bool mayHaveWritten = false)
    {
        if (failure.Code != StatusCode.Unimplemented || !path.StartsWith(OwnCalls, StringComparison.Ordinal))
            return Typed(failure, mayHaveWritten);
        return new UnsupportedException(failure.Code, $"this endpoint cannot answer {path}: it is etcd, an older Tenet or a gRPC proxy ({failure.Message})", failure.InnerException);
    }
}
