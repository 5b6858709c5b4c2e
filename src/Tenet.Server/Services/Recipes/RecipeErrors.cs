using Tenet.Protocol.Errors;

namespace Tenet.Server.Services.Recipes;

/// <summary>
/// The errors of recipes. etcd runs recipes through an internal client, whose errors lose their gRPC code, so callers get UNKNOWN for any refused
/// operation. An error that ended the call itself keeps its code, because clients use it to decide whether to retry.
/// </summary>
internal static class RecipeErrors
{
    public static EtcdError SessionExpired { get; } = new(StatusCode.Unknown, "mutex: session is expired");

    public static EtcdError NotLeader { get; } = new(StatusCode.Unknown, "election: not leader");

    public static EtcdError NoLeader { get; } = new(StatusCode.Unknown, "election: no leader");

    public static EtcdError MissingLeader { get; } = new(StatusCode.Unknown, "\"leader\" field must be provided");

    /// <summary>Converts the refusal of a recipe's operation into the error for the caller.</summary>
    public static RefusalException ToCaller(RefusalException refusal) =>
        refusal.Error.Code == StatusCode.Unknown || refusal.Error == EtcdErrors.Stopped || refusal.Error == EtcdErrors.ContextDeadlineExceeded
            ? refusal
            : new EtcdError(StatusCode.Unknown, refusal.Error.Message).ToException();
}
