namespace Tenet.Client;

/// <summary>What a rollback will do to one key.</summary>
public sealed class PlannedWrite
{
    internal PlannedWrite(KeyValue? current, KeyValue? planned) => (Current, Planned) = (current, planned);

    /// <summary>The key.</summary>
    public ReadOnlyMemory<byte> Key => (Planned ?? Current)!.Key;

    /// <summary>The key, decoded as UTF-8.</summary>
    public string KeyText => (Planned ?? Current)!.KeyText;

    /// <summary>The key as the plan has read it; null if it does not exist.</summary>
    public KeyValue? Current { get; }

    /// <summary>The value and the lease that it will get; null if it will be deleted.</summary>
    public KeyValue? Planned { get; }

    /// <summary>Returns <c>key: now -> then</c>, for logs and debuggers. Long values are shortened.</summary>
    public override string ToString() => $"{PrintedBytes.Of(Key.Span)}: {ValueOf(Current)} -> {ValueOf(Planned)}";

    private static string ValueOf(KeyValue? key) => key is null ? "(none)" : PrintedBytes.Of(key.Value.Span);
}
