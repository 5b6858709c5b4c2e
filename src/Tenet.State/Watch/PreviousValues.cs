using Tenet.Foundation.Binary;
using Tenet.Protocol.Accounting;
using Tenet.State.Backends;
using Tenet.State.Mvcc;

namespace Tenet.State.Watch;

/// <summary>
/// The large previous values of one response, in pooled arrays. They are read at once, so a client that reads slowly holds up no compaction.
/// </summary>
internal sealed class PreviousValues(int count, CallAccount? account) : IDisposable
{
    private readonly ArraySegment<byte>[] _values = new ArraySegment<byte>[count];
    private long _charged;

    /// <summary>The encoded KeyValue before an event; empty if the event created the key, or if the revision before it is compacted.</summary>
    public ReadOnlySpan<byte> this[int index] => _values[index];

    /// <returns>Null if the values are too large to hold, or if the member cannot spare the memory.</returns>
    public static PreviousValues? TryLoad(MvccStore store, ReadOnlySpan<WatchEvent> events, CallAccount? account)
    {
        PreviousValues values = new(events.Length, account);
        int loaded = 0;
        try
        {
            while (loaded < events.Length && values.TryLoad(store, events[loaded].Change, loaded))
                loaded++;
            return loaded == events.Length ? values : null;
        }
        finally
        {
            // Also after a damaged record.
            if (loaded < events.Length)
                values.Dispose();
        }
    }

    public void Dispose()
    {
        foreach (ArraySegment<byte> value in _values)
        {
            if (value.Array is { } array)
                ReusedBuffers.Return(array);
        }

        Array.Clear(_values);
        account?.Charge(-_charged);
        _charged = 0;
    }

    private bool TryLoad(MvccStore store, MvccEvent change, int index)
    {
        if (change.IsCreate)
            return true;
        store.FindNow(change.Key.Span, change.Revision.Main - 1, out FoundKey found);
        using BackendRead? read = found.Read;
        if (read is null)
            return true;
        ReadOnlySpan<byte> record = store.LoadRecord(read, found.Version.Modified);
        if (_charged + record.Length > store.Limits.PreviousBytesMax)
            return false;

        byte[] array = ReusedBuffers.Rent(record.Length);
        record.CopyTo(array);
        _values[index] = new ArraySegment<byte>(array, 0, record.Length);
        if (account?.TryChargeSpare(array.Length) == false)
            return false;
        _charged += array.Length;
        return true;
    }
}
