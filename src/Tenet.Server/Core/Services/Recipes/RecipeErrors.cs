using Tenet.Protocol.Errors;

namespace Tenet.Server.Services.Recipes;

/// <summary>
/// The errors of recipes. etcd runs recipes through an internal client, whose errors lose their gRPC code, so callers get UNKNOWN for any refused
/// operation. An error that ended the call itself keeps its code, because clients use it to decide whether to retry.
/// </summary>
internal static class RecipeErrors
{
    /// <summary>The lease ended, or the key was deleted, while the call waited for the lock. Grant a new lease, keep it alive, and lock again.</summary>
    public static EtcdError SessionExpired { get; } = new(StatusCode.Unknown, "mutex: session is expired");

    /// <summary>The caller's key is gone, as after the end of its lease, so it does not lead. Stop any work of a leader, and campaign again.</summary>
    public static EtcdError NotLeader { get; } = new(StatusCode.Unknown, "election: not leader");

    /// <summary>The election has no candidate now. Use Observe to wait for a leader.</summary>
    public static EtcdError NoLeader { get; } = new(StatusCode.Unknown, "election: no leader");

    /// <summary>Proclaim and Resign need the leader key that Campaign returned.</summary>
    public static EtcdError MissingLeader { get; } = new(StatusCode.Unknown, "\"leader\" field must be provided");

    /// <summary>
    /// The watch on the previous holder's key was refused. The caller gets this text with the code Unknown. Check that the user may read the name's
    /// prefix.
    /// </summary>
    public static EtcdError WatchCanceled(string cancelReason) => new(StatusCode.FailedPrecondition, cancelReason);

    /// <summary>A read or write for the lock or election was refused. As in etcd, the code is lost. Look up the text.</summary>
    public static EtcdError OperationRefused(string textOfAnotherError) => new(StatusCode.Unknown, textOfAnotherError);

    /// <summary>Converts the refusal of a recipe's operation into the error for the caller.</summary>
    public static RefusalException ToCaller(RefusalException refusal) =>
        refusal.Error.Code == StatusCode.Unknown || refusal.Error == EtcdErrors.Stopped || refusal.Error == EtcdErrors.ContextDeadlineExceeded
        || LostAnswers.IsOne(refusal.Error.Code, refusal.Error.Message)
            ? refusal
            : OperationRefused(refusal.Error.Message).ToException();
}
