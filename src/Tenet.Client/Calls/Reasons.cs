using Tenet.Protocol.Errors;

namespace Tenet.Client.Calls;

/// <summary>The one place that reads the texts of etcd and Tenet. Their codes are too few to tell errors apart, and differ between versions and proxies.</summary>
internal static class Reasons
{
    private static readonly Dictionary<string, Reason> s_wholeTexts = new()
    {
        [EtcdErrors.ContextDeadlineExceeded.Message] = Reason.Interrupted,
        ["context canceled"] = Reason.Interrupted,
        ["raft: stopped"] = Reason.Interrupted,
        [EtcdErrors.Stopped.Message] = Reason.Interrupted,
        [EtcdErrors.LeaderChanged.Message] = Reason.Interrupted,
        [EtcdErrors.Timeout.Message] = Reason.Interrupted,
        [EtcdErrors.TimeoutDueToLeaderFail.Message] = Reason.Interrupted,
        [EtcdErrors.TimeoutDueToConnectionLost.Message] = Reason.Interrupted,
        [EtcdErrors.TimeoutWaitAppliedIndex.Message] = Reason.Interrupted,
        [EtcdErrors.NoLeader.Message] = Reason.NoLeader,
        [EtcdErrors.TooManyRequests.Message] = Reason.Busy,
        [EtcdErrors.UnhealthyCluster.Message] = Reason.Busy,
        ["raft proposal dropped"] = Reason.Busy,
        [EtcdErrors.NotCapable.Message] = Reason.NotCapable,
        [LimitErrors.NotAudited.Message] = Reason.NotAudited,
        [OnceErrors.CannotTell.Message] = Reason.CannotTell,
        [OnceErrors.BadMetadata.Message] = Reason.BadWriteMetadata,
        [EtcdErrors.AuthFailed.Message] = Reason.LoginFailed,
        [EtcdErrors.NoPasswordUser.Message] = Reason.NoPasswordUser,
        [EtcdErrors.UserNameIsEmpty.Message] = Reason.NoUser,
        [EtcdErrors.InvalidAuthToken.Message] = Reason.InvalidToken,
        [EtcdErrors.AuthOldRevision.Message] = Reason.OldAuthRevision,
        [EtcdErrors.PermissionDenied.Message] = Reason.PermissionDenied,
        [EtcdErrors.AuthNotEnabled.Message] = Reason.AuthNotEnabled,
        [EtcdErrors.Compacted.Message] = Reason.Compacted,
        [EtcdErrors.FutureRevision.Message] = Reason.FutureRevision,
        [EtcdErrors.KeyNotFound.Message] = Reason.KeyNotFound,
        [EtcdErrors.LeaseNotFound.Message] = Reason.LeaseNotFound,
        [EtcdErrors.NotLeader.Message] = Reason.NotLeader,
        [EtcdErrors.NoSpace.Message] = Reason.NoSpace,
        [EtcdErrors.RequestTooLarge.Message] = Reason.TooLarge,
        [EtcdErrors.TooManyOps.Message] = Reason.TooManyOperations,
    };

    /// <summary>gRPC's and Tenet's own limits share RESOURCE_EXHAUSTED, and their texts have numbers and advice. The first match counts.</summary>
    private static readonly (string Words, Reason Reason)[] s_limits =
    [
        ("prefix quota exceeded", Reason.FullPrefix),
        ("memory limit", Reason.NoSpace),
        ("the disk of this member is full", Reason.NoSpace),
        ("no space to record the deletion", Reason.NoSpace),
        ("larger than max", Reason.TooLarge),
        ("fit into the memory", Reason.TooLarge),
        ("would hold up all writes", Reason.TooLarge),
        ("this proxy can hold", Reason.TooLarge),
    ];

    public static Reason Of(StatusCode code, string text) => code switch
    {
        _ when s_wholeTexts.TryGetValue(text, out Reason reason) => reason,
        _ when OnceErrors.ReasonIn(text) is not null => Reason.RefusedWhenApplied,
        _ when LostAnswers.IsOne(code, text) => OnceErrors.RevisionIn(code, text) is null ? Reason.AnswerLost : Reason.AnswerLostForGood,

        // For a stream, Tenet adds advice to etcd's text.
        _ when text.StartsWith(EtcdErrors.NotSupportedForLearner.Message, StringComparison.Ordinal) => Reason.Learner,
        not StatusCode.Unavailable when text.StartsWith(CallStatus.UnexpectedHttp, StringComparison.Ordinal) => Reason.NoGrpc,
        StatusCode.ResourceExhausted => Array.Find(s_limits, limit => text.Contains(limit.Words, StringComparison.Ordinal)).Reason,
        _ => Reason.Other,
    };

    /// <summary>The refusal inside a <see cref="Reason.RefusedWhenApplied"/>.</summary>
    public static CallException RefusalIn(CallException result) => new(result.Code, OnceErrors.ReasonIn(result.Message)!);

    /// <summary>The revision of an <see cref="Reason.AnswerLostForGood"/>.</summary>
    public static long RevisionIn(CallException lost) => OnceErrors.RevisionIn(lost.Code, lost.Message)!.Value;

    /// <summary>True if a timeout is the failure, or is named as its cause.</summary>
    public static bool NamesTimeout(CallException failure) => failure.Message.Contains(EtcdErrors.ContextDeadlineExceeded.Message, StringComparison.Ordinal);
}
