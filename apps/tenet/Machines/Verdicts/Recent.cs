namespace Tenet.App.Machines;

/// <summary>A few facts, each of which ends unless it is noted again. Any thread.</summary>
internal sealed class Recent<TKey, TValue>(TimeProvider clock, TimeSpan lifetime)
    where TKey : notnull
{
    private const int CountMax = 32;

    private readonly Lock _lock = new();
    private volatile Fact[] _facts = [];

    public Dictionary<TKey, TValue> All => _facts.Where(fact => clock.GetElapsedTime(fact.At) < lifetime).ToDictionary(static fact => fact.Key, static fact => fact.Value);

    public void Note(TKey key, TValue value)
    {
        lock (_lock)
            _facts = [.. _facts.Where(fact => !fact.Key.Equals(key)).TakeLast(CountMax - 1), new Fact(key, value, clock.GetTimestamp())];
    }

    public void Forget(IEnumerable<TKey> keys)
    {
        lock (_lock)
            _facts = [.. _facts.ExceptBy(keys, static fact => fact.Key)];
    }

    private sealed record Fact(TKey Key, TValue Value, long At);
}
