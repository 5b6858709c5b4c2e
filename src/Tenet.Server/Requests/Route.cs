namespace Tenet.Server.Requests;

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

/// <summary>One row of <see cref="Routes"/>.</summary>
/// <param name="Path">The gRPC method, which the JSON gateway shares; or a page. A path that ends in <c>/</c> stands for all below it.</param>
/// <param name="Right">Who may use it.</param>
/// <param name="BodyBytesMax">The largest message of a caller with a login.</param>
/// <param name="Audit">What is recorded.</param>
internal sealed record Route(string Path, Right Right, int BodyBytesMax, AuditClass Audit)
{
    /// <summary>True if etcd checks arguments, quota or load before this right. The service then checks the right at that place, so that the errors keep their order.</summary>
    public bool IsCheckedLate { get; init; }

    /// <summary>True for a unary call that may wait for any time.</summary>
    public bool IsEndless { get; init; }

    /// <summary>True if the gate checks the whole right before the service runs.</summary>
    public bool IsCheckedAtGate => Right is Right.User or Right.Root && !IsCheckedLate;
}
