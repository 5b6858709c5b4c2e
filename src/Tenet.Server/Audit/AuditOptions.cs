namespace Tenet.Server.Audit;

/// <summary>Appends whole lines to the audit log's file or stream. It may block. If it throws, none of the lines may stay there.</summary>
internal delegate void AuditOutput(ReadOnlySpan<byte> lines);

/// <summary>The settings of the audit log.</summary>
/// <param name="Output">Takes the lines.</param>
internal sealed record AuditOptions(AuditOutput Output)
{
    /// <summary>True to record a call before it runs, and to refuse it if that fails.</summary>
    public bool IsStrict { get; init; }

    /// <summary>Reads and watches of keys with these prefixes are recorded.</summary>
    public IReadOnlyList<byte[]> ReadPrefixes { get; init; } = [];

    /// <summary>The lines that may wait in memory. As many again may be on their way to the output.</summary>
    public int QueueBytes { get; init; } = 4 << 20;

    /// <summary>The longest time that a strict call, or the stop of the member, waits for the output.</summary>
    public TimeSpan WaitMax { get; init; } = TimeSpan.FromSeconds(2);
}
