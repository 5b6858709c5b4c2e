namespace Tenet.Client;

/// <summary>The state of a lease.</summary>
/// <param name="Id">The lease ID.</param>
/// <param name="Granted">The time to live without renewal.</param>
/// <param name="Remaining">The remaining time, in whole seconds.</param>
/// <param name="Keys">The keys that are attached to the lease, if they were requested.</param>
public sealed record LeaseStatus(long Id, TimeSpan Granted, TimeSpan Remaining, IReadOnlyList<ReadOnlyMemory<byte>> Keys)
{
    /// <summary>Returns the lease with its time and keys, for logs and debuggers.</summary>
    public override string ToString() =>
        $"lease {Id:x} ends in {Remaining.TotalSeconds} s of {Granted.TotalSeconds} s: {string.Join(", ", Keys.Select(static key => PrintedBytes.Of(key.Span)))}";
}
