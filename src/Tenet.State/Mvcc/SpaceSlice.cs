using System.Buffers;
using System.Runtime.InteropServices;
using Tenet.Protocol.Space;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <summary>
/// A few keys of the index with their records, for a <see cref="SpaceScan"/>. A key's history can be longer than a slice.
/// </summary>
/// <param name="view">Its current revision is counted. What its compaction removes is left out, even if that is still in the file.</param>
internal sealed class SpaceSlice(PinnedView view)
{
    private readonly ArrayBufferWriter<byte> _names = new();
    private readonly List<FoundName> _keys = [];
    private readonly List<FoundRecord> _records = [];
    private int _measured;
    private int _visited;

    /// <summary>Where the last key's history goes on; null if it is complete.</summary>
    private Revision? _resumeAt;

    /// <summary>The numbers of earlier slices for the first key.</summary>
    private SpaceAmounts _carried;

    /// <summary>The work of filling it.</summary>
    public ReadStep Step => new(_visited);

    /// <summary>Replaces its records by the next ones from the index, whose lock is held.</summary>
    /// <returns>The key to go on at; null at the end.</returns>
    public byte[]? Fill(IndexCursor cursor)
    {
        _names.ResetWrittenCount();
        _keys.Clear();
        _records.Clear();
        _measured = 0;
        for (_visited = 0; cursor.MoveNext(); _visited++)
        {
            if (_visited >= MvccStore.SliceKeys || !TakeHistory(cursor.Key, cursor.Entry))
                return cursor.Key.ToArray();
        }

        return null;
    }

    /// <summary>Adds its records to those whose sizes are wanted.</summary>
    public void Request(RecordSizes sizes)
    {
        foreach (FoundRecord record in _records)
            sizes.Add(record.Revision);
    }

    /// <summary>Takes the sizes of its records; false if they run out before the last.</summary>
    public bool TryMeasure(RecordSizes sizes)
    {
        Span<FoundName> keys = CollectionsMarshal.AsSpan(_keys);
        for (; _measured < _records.Count && !sizes.AreAllTaken; _measured++)
        {
            FoundRecord record = _records[_measured];
            int size = sizes.Take(record.Revision);
            keys[record.Key].Amounts += record.IsLive ? new SpaceAmounts(1, size, 0, 0) : new SpaceAmounts(0, 0, size, 0);
        }

        return _measured == _records.Count;
    }

    /// <summary>Gives all complete keys to a tally.</summary>
    public void AddTo(SpaceTally tally)
    {
        for (int i = 0; i < _keys.Count; i++)
        {
            FoundName key = _keys[i];
            _carried += key.Amounts;
            if (i == _keys.Count - 1 && _resumeAt is not null)
                break;
            tally.Add(_names.WrittenSpan.Slice(key.Offset, key.Length), _carried);
            _carried = default;
        }
    }

    /// <returns>False if the slice is full before the end of the history.</returns>
    private bool TakeHistory(ReadOnlySpan<byte> key, in KeyEntry entry)
    {
        int first = FirstToTake(entry);
        int end = entry.CountUpTo(view.CurrentRevision);
        if (first >= end)
            return true;

        int taken = Math.Min(end, first + MvccStore.SliceKeys - _visited);
        (long deletions, long writes) = (0, 0);
        for (int i = first; i < taken; i++)
        {
            Revision revision = entry.RevisionAt(i);
            if (revision.Main > view.CompactRevision)
                writes++;
            if (entry.IsDeletionAt(i))
                deletions++;
            else
                _records.Add(new FoundRecord(revision, _keys.Count, IsLive: i == end - 1));
        }

        // The record of a deletion has only the key, so it need not be read.
        AddKey(key, new SpaceAmounts(0, 0, deletions * KeyValueRecord.SizeOf(new KeyValueFields { Key = key }), writes));
        _visited += taken - first - 1;
        _resumeAt = taken < end ? entry.RevisionAt(taken) : null;
        return taken == end;
    }

    // A running compaction shifts the positions in a history between two slices, so the place is kept as a revision.
    private int FirstToTake(in KeyEntry entry)
    {
        if (_resumeAt is not { } resumeAt)
        {
            CompactionChoice choice = entry.Choose(view.CompactRevision);
            return choice.RemoveKey ? int.MaxValue : choice.Drop;
        }

        int first = entry.CountUpTo(resumeAt.Main - 1);
        while (entry.RevisionAt(first) < resumeAt)
            first++;
        return first;
    }

    private void AddKey(ReadOnlySpan<byte> key, SpaceAmounts amounts)
    {
        int length = Math.Min(key.Length, SpaceQuery.NameBytesMax + 1);
        _keys.Add(new FoundName { Offset = _names.WrittenCount, Length = length, Amounts = amounts });
        _names.Write(key[..length]);
    }

    private struct FoundName
    {
        public int Offset;
        public int Length;
        public SpaceAmounts Amounts;
    }

    private readonly record struct FoundRecord(Revision Revision, int Key, bool IsLive);
}
