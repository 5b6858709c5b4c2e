using System.Buffers;
using Tenet.Foundation;
using Tenet.State.Backends;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <summary>The records of a range of revisions, decoded and sorted by key.</summary>
/// <param name="from">The first record.</param>
/// <param name="end">The revision after the last one; the largest number means no limit.</param>
internal sealed class RestorePart(Revision from, long end)
{
    // One revision can have any number of records. A member must be able to start within the memory limit with which it wrote them.
    private const int RecordsMax = 64 * 1024;
    private const int KeyBytesMax = 4 << 20;

    private RestoredRecord[] _records = new RestoredRecord[1024];
    private int _recordsEnd;
    private int[] _order = [];
    private byte[] _keys = ArrayPool<byte>.Shared.Rent(64 * 1024);
    private int _keysEnd;

    public int Count => _order.Length;

    /// <summary>The revision of the last record; 0 if there is none.</summary>
    public long LastRevision { get; private set; }

    /// <summary>True if there is no record after the range.</summary>
    public bool ReachedEnd { get; private set; }

    /// <summary>The first record of the range that did not fit; null if all did.</summary>
    public Revision? Rest { get; private set; }

    public ref readonly RestoredRecord InKeyOrder(int index) => ref _records[_order[index]];

    public ReadOnlySpan<byte> KeyOf(in RestoredRecord record) => _keys.AsSpan(record.KeyOffset, record.KeyLength);

    public void Decode(Backend backend)
    {
        using BackendRead read = backend.OpenRead();
        var start = new byte[Revision.KeyLength];
        from.Write(start);
        BackendCursor cursor = read.Scan(Bucket.Key, start);
        ReachedEnd = true;
        while (cursor.MoveNext())
        {
            if (!Revision.TryRead(cursor.Key, out Revision revision, out bool tombstone) || revision.Sub > int.MaxValue)
                throw new CorruptionException(backend.Path, 0, "a revision as key in bucket key", Convert.ToHexString(cursor.Key));
            if (revision.Main >= end || _recordsEnd == RecordsMax || _keysEnd > KeyBytesMax)
            {
                Rest = revision.Main < end ? revision : null;
                ReachedEnd = false;
                break;
            }

            if (!KeyValueRecord.TryRead(cursor.Value, out KeyValueFields fields))
                throw new CorruptionException(backend.Path, 0, $"a key-value at revision {revision.Main}_{revision.Sub}", "bytes that are none");
            if (_recordsEnd == _records.Length)
                Array.Resize(ref _records, _recordsEnd * 2);
            _records[_recordsEnd++] = new RestoredRecord(
                new KeyVersion(revision, fields.CreateRevision, fields.Version), tombstone, fields.Lease, AddKey(fields.Key), fields.Key.Length);
            LastRevision = revision.Main;
        }

        SortByKey();
    }

    public void Release()
    {
        ArrayPool<byte>.Shared.Return(_keys);
        (_keys, _order, _records) = ([], [], []);
    }

    // Records are read in revision order, so their position orders the records of one key.
    private void SortByKey()
    {
        RestoredRecord[] records = _records;
        byte[] keys = _keys;
        _order = new int[_recordsEnd];
        for (int i = 0; i < _order.Length; i++)
            _order[i] = i;
        Array.Sort(_order, (left, right) =>
        {
            ref readonly RestoredRecord first = ref records[left];
            ref readonly RestoredRecord second = ref records[right];
            int order = keys.AsSpan(first.KeyOffset, first.KeyLength).SequenceCompareTo(keys.AsSpan(second.KeyOffset, second.KeyLength));
            return order != 0 ? order : left.CompareTo(right);
        });
    }

    private int AddKey(ReadOnlySpan<byte> key)
    {
        if (_keys.Length - _keysEnd < key.Length)
        {
            byte[] larger = ArrayPool<byte>.Shared.Rent(checked(Math.Max(_keysEnd * 2, _keysEnd + key.Length)));
            _keys.AsSpan(0, _keysEnd).CopyTo(larger);
            ArrayPool<byte>.Shared.Return(_keys);
            _keys = larger;
        }

        key.CopyTo(_keys.AsSpan(_keysEnd));
        int offset = _keysEnd;
        _keysEnd += key.Length;
        return offset;
    }
}

/// <summary>The parts of a stored record that the index needs.</summary>
internal readonly record struct RestoredRecord(
    KeyVersion Version, bool IsTombstone, long Lease, int KeyOffset, int KeyLength);
