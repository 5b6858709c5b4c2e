using Tenet.Foundation.Binary;

namespace Tenet.State.Backends;

/// <content>The records of the history. The batch and the table change under one lock, so every read sees them agree.</content>
public sealed partial class Backend
{
    /// <summary>The spare slabs of a busy member. They cover a commit that takes a few times as long as usual.</summary>
    private const long SpareBytesMax = 16 << 20;

    /// <summary>Spare slabs are kept for so many batches of the last one's size, so a quiet member keeps few.</summary>
    private const int SpareBatches = 8;

    private readonly SlabPool _slabs = new();

    // Null until a store has restored the history of the file.
    private RecordTable? _records;

    /// <summary>About the memory of the table. Any thread.</summary>
    internal long RecordTableBytes => Volatile.Read(ref _records)?.Blocks.Bytes ?? 0;

    /// <summary>The table as it is now. Any thread.</summary>
    internal RecordView Records
    {
        get
        {
            lock (_gate)
                return _records?.View() ?? new RecordView(null, RecordBlocks.Empty, default);
        }
    }

    /// <summary>Takes the table of all records that are stored now, and keeps it up to date.</summary>
    internal void Keep(RecordTable records)
    {
        records.PackUpTo(records.Last);
        records.UnprotectedUpTo = records.Last.Main;
        lock (_gate)
            _records = records;
    }

    /// <summary>
    /// Gets reusable space for the next record, of up to <see cref="SlabPool.ItemBytesMax"/> bytes. The writer fills it and gives it to
    /// <see cref="PutRecord"/>. It must not keep it beyond the next <see cref="Seal"/>.
    /// </summary>
    internal Memory<byte> ReserveRecord(int length) => _open.Memory.Take(length);

    /// <summary>Writes a record of the history. The bytes are kept without a copy and must not change.</summary>
    internal void PutRecord(StoredRevision key, ReadOnlyMemory<byte> value)
    {
        RecordRow row = RecordRow.Of(key, value.Span);
        lock (_gate)
        {
            _open.Append(key, value, row.Checksum);
            _records?.Add(row);
        }
    }

    /// <summary>Deletes records of the history, in ascending order. One thread at a time, and not while the file is replaced.</summary>
    /// <param name="keys">The records.</param>
    /// <param name="decodedPages">What <see cref="BackendRead.Load"/> has counted for them.</param>
    internal void DeleteRecords(ReadOnlySpan<StoredRevision> keys, long decodedPages = 0)
    {
        if (keys.IsEmpty)
            return;
        RecordBlocks before;
        lock (_gate)
            before = _records?.PackUpTo(keys[^1].Revision) ?? RecordBlocks.Empty;

        // This can take milliseconds, which reads and writes must not wait for.
        RecordBlocks after = before.Without(keys);
        lock (_gate)
        {
            _open.Delete(keys, decodedPages);
            _records?.Replace(before, after);
        }
    }

    private WriteBatch NewBatch(SealedBatch? before)
    {
        long needed = 2 * SlabPool.SlabBytes + SpareBatches * (before?.HistoryBytes ?? 0);
        long spareBytesMax = Math.Min(needed, Math.Min(BatchBytes, SpareBytesMax));
        return new WriteBatch(new BatchMemory(_slabs, spareBytesMax), before?.View.LogCount ?? 0);
    }
}
