using Tenet.Protocol.Errors;

namespace Tenet.Simulation.Checking;

/// <summary>Which errors prove that a request has had and will have no effect.</summary>
internal static class Refusals
{
    /// <summary>Refusals whose codes other errors have too.</summary>
    private static readonly EtcdError[] ByText = [EtcdErrors.TooManyRequests, EtcdErrors.NotSupportedForLearner, EtcdErrors.Corrupt, LimitErrors.NotAudited];

    public static bool IsForSpace(EtcdError? error) =>
        error == EtcdErrors.NoSpace || error == LimitErrors.StateIsFull || error == LimitErrors.DiskIsFull || error == LimitErrors.CompactFirst;

    public static bool IsFullPrefix(EtcdError? error) => error?.Message.StartsWith("prefix quota exceeded", StringComparison.Ordinal) == true;

    /// <summary>Whether the error rules an effect out. Clients go by the code, so every error with one of these codes must.</summary>
    public static bool RuleOutEffect(EtcdError error) =>
        error.Code is StatusCode.InvalidArgument or StatusCode.NotFound or StatusCode.PermissionDenied or StatusCode.ResourceExhausted
            or StatusCode.FailedPrecondition or StatusCode.OutOfRange or StatusCode.Unauthenticated
        || Array.Exists(ByText, known => known.Message == error.Message);
}
