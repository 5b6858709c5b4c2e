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

    /// <summary>The maximum size of a response, if it is to be less than the channel's.</summary>
    internal int ReceiveBytesMax { get; init; } = int.MaxValue;
}
