namespace Tenet.Server;

/// <summary>A member cannot start with what it was given. The message is one line for the operator, etcd's where etcd has one.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MemberStartException : Exception
{
    /// <summary>Creates the exception with a message for the operator.</summary>
    public MemberStartException(string message)
        : base(message)
    {
    }

    /// <summary>Creates the exception with a message for the operator and its cause.</summary>
    public MemberStartException(string message, Exception inner)
        : base(message, inner)
    {
    }

    /// <summary>
    /// True if the member's data is damaged or lost, and its healing goes on at the next start. Whoever runs the member should start it again after
    /// a few seconds.
    /// </summary>
    public bool HealsOnNextStart { get; init; }

    /// <summary>True if the cluster has removed the member.</summary>
    internal bool WasRemoved { get; init; }

    /// <summary>True if the database is missing, or older than the log allows.</summary>
    internal bool IsDatabaseLost { get; init; }
}
