namespace Tenet.Bench.Overload;

/// <summary>The sizes of an overload run.</summary>
/// <param name="Keys">How many keys are stored.</param>
/// <param name="ValueBytes">How large each value is.</param>
/// <param name="Leases">How many leases expire at once.</param>
/// <param name="LimitMebibytes">Tenet's memory limit; 0 for none.</param>
/// <param name="LimitsHeap">Whether the runtime gets the limit instead of Tenet.</param>
/// <param name="Timeout">When a load is given up.</param>
internal sealed record OverloadScale(int Keys, int ValueBytes, int Leases, int LimitMebibytes, bool LimitsHeap, TimeSpan Timeout)
{
    /// <summary>Smaller values would make too many operations in a transaction of the fill, and larger ones would not fit into a stream's window.</summary>
    public bool IsValid => Keys >= 1_000 && ValueBytes is >= 200 and <= 30_000 && Leases > 0 && LimitMebibytes >= 0;

    /// <summary>How many keys hold this many bytes of values, if there are enough.</summary>
    public int KeysWith(long bytes) => (int)Math.Min(Keys, bytes / ValueBytes);
}
