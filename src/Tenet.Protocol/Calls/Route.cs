using Google.Protobuf;

namespace Tenet.Protocol.Calls;

/// <summary>Who may use a route while authentication is on. Before that, the port's certificates are the only guard.</summary>
internal enum Right
{
    /// <summary>Whoever the port admits.</summary>
    Anyone,

    /// <summary>Every user.</summary>
    User,

    /// <summary>A user whose roles cover what the request names: keys, the keys of a lease, or the user itself.</summary>
    Named,

    /// <summary>A user with the role root.</summary>
    Root,
}

/// <summary>Which calls of a route get a line in the audit log. A denied call always gets one.</summary>
internal enum AuditClass
{
    /// <summary>No others. Keep-alives and health checks are here, so they never wait for the audit log.</summary>
    None,

    /// <summary>Those that touch an audited prefix.</summary>
    Read,

    /// <summary>All, but none waits for its line: a lease's holder must be able to renew its token.</summary>
    Login,

    /// <summary>All. A transaction that only reads counts as <see cref="Read"/>.</summary>
    Write,

    /// <summary>All, except what health checks ask: the alarms, and a report without details.</summary>
    Admin,

    /// <summary>All: snapshots, and reads of the archive. Changes from live history alone count as <see cref="Read"/>.</summary>
    Export,
}

/// <summary>Which calls of a route a learner serves.</summary>
internal enum AtLearner
{
    /// <summary>None. The caller is sent on to a voter.</summary>
    Refused,

    /// <summary>All.</summary>
    Served,

    /// <summary>Serializable ranges.</summary>
    IfSerializable,

    /// <summary>All, if it is a standby. That stays a learner, and commands for all members must not fail for as long.</summary>
    IfStandby,
}

/// <summary>One row of <see cref="Routes"/>, as far as a member needs it to serve a method or a page.</summary>
internal class Route(string path, Right right, int bodyBytesMax, AuditClass audit)
{
    /// <summary>The gRPC method, or a page. A path that ends in <c>/</c> stands for all below it.</summary>
    public string Path { get; } = path;

    /// <summary>Who may use it.</summary>
    public Right Right { get; } = right;

    /// <summary>The largest message of a caller with a login.</summary>
    public int BodyBytesMax { get; } = bodyBytesMax;

    /// <summary>What is recorded.</summary>
    public AuditClass Audit { get; } = audit;

    /// <summary>True if etcd checks arguments, quota or load before this right. The service then checks the right at that place, so that the errors keep their order.</summary>
    public bool IsCheckedLate { get; init; }

    /// <summary>True for a call with one request that may last for any time. See <see cref="Method.Endless"/>.</summary>
    public bool IsEndless { get; init; }

    /// <summary>True if a member's handler never blocks its thread. See <see cref="Method.IsQuick"/>.</summary>
    public bool IsQuick { get; init; }

    /// <summary>Which calls a learner serves.</summary>
    public AtLearner AtLearner { get; init; }

    /// <summary>True for a unary call that a learner answers, and also a member that refuses all else.</summary>
    public bool IsAlwaysAnswered { get; init; }

    /// <summary>True if the gate checks the whole right before the service runs.</summary>
    public bool IsCheckedAtGate => Right is Right.User or Right.Root && !IsCheckedLate;

    /// <summary>The prefix that a request is about, for the audit log; null if the row names none.</summary>
    public virtual ByteString? AuditedPrefixOf(IMessage? request) => null;

    /// <summary>What else the audit log says about a request; null if the row names nothing.</summary>
    public virtual string? AuditedDetailOf(IMessage? request) => null;

    public override string ToString() => Path;
}
