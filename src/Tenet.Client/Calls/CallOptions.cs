namespace Tenet.Client.Calls;

/// <summary>Time limit and metadata of a call.</summary>
public sealed record CallOptions
{
    /// <summary>No deadline, no metadata.</summary>
    public static CallOptions None { get; } = new();

    /// <summary>
    /// The time limit for the whole call, including repetitions; null for none. It is sent to the server as grpc-timeout.
    /// </summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>Request metadata with lower-case names. The channel adds client-api-version and the user's token itself.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> Metadata { get; init; } = [];

    /// <summary>For the calls behind an operation that waits, such as taking a lock.</summary>
    internal static CallOptions Waiting { get; } = new() { RequiresLeader = true, Waits = true };

    /// <summary>
    /// True to let a member without a leader refuse a linearizable request at once. The client then knows that it was not executed, and sends
    /// it again until the deadline.
    /// </summary>
    internal bool RequiresLeader { get; init; }

    /// <summary>True if the call outlasts any outage: the number of attempts has no limit.</summary>
    internal bool Waits { get; init; }

    /// <summary>The maximum size of a response, if it is to be less than the channel's.</summary>
    internal int ReceiveBytesMax { get; init; } = int.MaxValue;

    /// <summary>For one attempt at a write of <c>tenetpb.Once</c>; null for any other call.</summary>
    internal WriteId? WriteId { get; init; }
}
