using System.Buffers;
using Tenet.State.Backends;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <summary>Consecutive records of the history, which are sorted by key. Its memory is used again for later ones.</summary>
internal sealed class RestorePart
{
    // One revision can have any number of records. A member must be able to start within the memory limit with which it wrote them.
    private const int RecordsMax = 16 * 1024;
    private const int KeyBytesMax = 2 << 20;

    private readonly ArrayBufferWriter<byte> _keys = new();
    private RestoredRecord[] _records = new RestoredRecord[64];
    private int[] _order = [];

    public int Count { get; private set; }

    public bool IsFull => Count == RecordsMax || _keys.WrittenCount > KeyBytesMax;

    public ref readonly RestoredRecord InKeyOrder(int index) => ref _records[_order[index]];

    public ReadOnlySpan<byte> KeyOf(in RestoredRecord record) => _keys.WrittenSpan.Slice(record.KeyOffset, record.KeyLength);

    public void Add(in RecordSummary summary)
    {
        if (Count == _records.Length)
            Array.Resize(ref _records, Count * 4);
        KeyVersion version = new(summary.Revision.Revision, summary.CreateRevision, summary.Version);
        _records[Count++] = new RestoredRecord(version, summary.Revision.IsTombstone, summary.Lease, _keys.WrittenCount, summary.Key.Length);
        _keys.Write(summary.Key);
    }

    public void Clear()
    {
        _keys.ResetWrittenCount();
        Count = 0;
    }

    /// <summary>Records are added in revision order, so their position orders the records of one key.</summary>
    public void SortByKey()
    {
        if (_order.Length != Count)
            _order = new int[Count];
        for (int i = 0; i < Count; i++)
            _order[i] = i;
        Array.Sort(_order, (left, right) =>
        {
            int order = KeyOf(_records[left]).SequenceCompareTo(KeyOf(_records[right]));
            return order != 0 ? order : left.CompareTo(right);
        });
    }
}

/// <summary>The parts of a stored record that the index needs.</summary>
internal readonly record struct RestoredRecord(
    KeyVersion Version, bool IsTombstone, long Lease, int KeyOffset, int KeyLength);
