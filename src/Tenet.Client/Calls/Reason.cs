namespace Tenet.Client.Calls;

/// <summary>What the text of a status says beyond its code. <see cref="Reasons"/> reads it.</summary>
internal enum Reason
{
    /// <summary>Nothing that the client acts on.</summary>
    Other,

    /// <summary>A timeout or a stop, which etcd and its gRPC proxy may send with the code UNKNOWN.</summary>
    Interrupted,

    /// <summary>A web server has answered, and not with one of the statuses that pass. A write is in doubt, but waiting would not help.</summary>
    NoGrpc,

    // Temporary refusals, which a member gives before it proposes anything.
    NoLeader,
    Busy,
    NotCapable,
    NotAudited,
    Learner,

    // Answers about a write with an ID (docs/spec/writes.md, 1).
    CannotTell,
    BadWriteMetadata,
    RefusedWhenApplied,

    /// <summary>The request was carried out. Another member may still have its answer.</summary>
    AnswerLost,

    /// <summary>The write was applied at a revision that the text names, and no member can give its answer.</summary>
    AnswerLostForGood,

    // The caller.
    LoginFailed,
    NoPasswordUser,
    NoUser,
    InvalidToken,
    OldAuthRevision,
    PermissionDenied,
    AuthNotEnabled,

    // The request.
    Compacted,
    FutureRevision,
    KeyNotFound,
    LeaseNotFound,
    NotLeader,

    // Limits.
    NoSpace,
    FullPrefix,
    TooLarge,
    TooManyOperations,
}
