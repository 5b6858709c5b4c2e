namespace Tenet.State.Backends;

/// <content>The records of the history. The batch and the table change under one lock, so every read sees them agree.</content>
public sealed partial class Backend
{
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

    /// <summary>Writes a record of the history. The bytes are kept without a copy and must not change.</summary>
    internal void PutRecord(StoredRevision key, ReadOnlyMemory<byte> value)
    {
        RecordRow row = RecordRow.Of(key, value.Span);
        lock (_gate)
        {
            _open.Append(key, value);
            _records?.Add(row);
        }
    }

    /// <summary>Deletes records of the history, in ascending order. One thread at a time, and not while the file is replaced.</summary>
    internal void DeleteRecords(ReadOnlySpan<StoredRevision> keys)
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
            _open.Delete(keys);
            _records?.Replace(before, after);
        }
    }
}
