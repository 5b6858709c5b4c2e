namespace Tenet.Protocol.Accounting;

/// <summary>The sizes that decide how an answer is read and sent. No answer depends on them. Only tests and simulations choose others.</summary>
internal sealed record ReadLimits
{
    public const int DefaultStepBytes = 128 * 1024;

    public static ReadLimits Default { get; } = new();

    /// <summary>An answer up to this size is always kept, and is sent as an ordinary message. A larger one is a cursor.</summary>
    public int SmallBytes { get; init; } = 16 * 1024;

    /// <summary>The bytes that one answer may keep while it is measured. A larger one is read twice.</summary>
    public int KeptBytesMax { get; init; } = 8 << 20;

    /// <summary>The bytes that one step of measuring reads.</summary>
    public int StepBytes { get; init; } = DefaultStepBytes;

    /// <summary>The previous values of a watch response are loaded into memory, to be shared with other streams, up to this size.</summary>
    public int PreviousBytesMax { get; init; } = 128 * 1024;

    /// <summary>The keys after which a read is long. A shorter one takes about as long as waking another thread.</summary>
    public int LongReadKeys { get; init; } = 2_000;

    /// <summary>The bytes after which a read is long.</summary>
    public int LongReadBytes { get; init; } = 256 * 1024;

    /// <summary>The time that a long read gets before the next one has its turn. It always gets one step.</summary>
    public TimeSpan TurnTime { get; init; } = TimeSpan.FromMilliseconds(1);
}
