namespace Tenet.Server.Features.Audit;

/// <summary>Appends whole lines to the audit log's file or stream. It may block. If it throws, none of the lines may stay there.</summary>
internal delegate void AuditOutput(ReadOnlySpan<byte> lines);

/// <summary>An output, and how to close it. Closing does not wait for a write.</summary>
internal sealed record OpenAuditOutput(AuditOutput Write, Action Close);

/// <summary>The settings of the audit log.</summary>
/// <param name="Output">Takes the lines.</param>
internal sealed record AuditOptions(AuditOutput Output)
{
    /// <summary>Reads and watches of keys with these prefixes are recorded.</summary>
    public IReadOnlyList<byte[]> ReadPrefixes { get; init; } = [];

    /// <summary>The lines that may wait in memory. As many again may be on their way to the output.</summary>
    public int QueueBytes { get; init; } = 4 << 20;

    /// <summary>The longest time that a call, or the stop of the member, waits for the output.</summary>
    public TimeSpan WaitMax { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Closes what <see cref="Opened"/> has opened.</summary>
    public Action? Close { get; private init; }

    private Func<OpenAuditOutput>? Open { get; init; }

    /// <summary>Creates settings that hold nothing open. Each start of a member opens an output of its own.</summary>
    public static AuditOptions OpenedBy(Func<OpenAuditOutput> open) =>
        new(static _ => throw new InvalidOperationException("the output of the audit log is not open")) { Open = open };

    /// <summary>Gets the same settings with an output that takes lines.</summary>
    /// <exception cref="IOException">The output cannot be opened.</exception>
    public AuditOptions Opened() => Open?.Invoke() is { } output ? this with { Output = output.Write, Close = output.Close, Open = null } : this;
}
