using Tenet.Raft;

namespace Tenet.Server.Consensus;

/// <summary>Counts the entries and bytes of the log in memory, to limit what is kept for slow followers.</summary>
/// <param name="entriesMax">The applied entries that are kept.</param>
/// <param name="bytesMax">Their maximum size.</param>
internal sealed class LogTail(ulong entriesMax, long bytesMax)
{
    /// <summary>More is kept while a follower is being sent a snapshot. Otherwise it would need the next snapshot at once, again and again.</summary>
    private const int BytesFactor = 8;

    /// <summary>What is kept of the entries that no member is known to lack. It covers the followers of a new leader.</summary>
    private const long CommonBytesMax = 16 << 20;

    private Queue<(ulong Last, long Bytes)> _batches = new();
    private long _bytes;
    private ulong _last;

    public long BytesMax { get; set; } = bytesMax;

    /// <summary>The size above which the log endangers the member.</summary>
    public long MemoryBytes { get; set; } = long.MaxValue;

    public void Appended(IReadOnlyList<Entry> entries)
    {
        // A new leader has overwritten the end of the log.
        if (entries[0].Index <= _last)
            KeepBefore(entries[0].Index);
        _last = entries[^1].Index;
        long bytes = 0;
        for (int i = 0; i < entries.Count; i++)
            bytes += entries[i].Data.Length;
        _batches.Enqueue((_last, bytes));
        _bytes += bytes;
    }

    /// <summary>The index up to which entries may be removed once a snapshot covers <paramref name="applied"/>; 0 if none may.</summary>
    /// <param name="applied">The last index that a snapshot covers.</param>
    /// <param name="neededAfter">Entries after this index are needed by followers with a snapshot under way; the largest number for none.</param>
    /// <param name="common">All members seem to have the entries up to this index.</param>
    public ulong CompactionIndex(ulong applied, ulong neededAfter = ulong.MaxValue, ulong common = 0)
    {
        ulong index = Math.Min(applied > entriesMax ? applied - entriesMax : 0, neededAfter);
        long most = neededAfter < applied ? Math.Clamp(MemoryBytes, BytesMax, BytesMax * BytesFactor) : BytesMax;
        long left = _bytes;
        foreach ((ulong last, long bytes) in _batches)
        {
            bool isCommon = last <= Math.Min(common, neededAfter);
            long kept = isCommon ? Math.Min(most, CommonBytesMax) : most;
            if (left <= kept || last >= applied)
                break;
            left -= bytes;
            index = Math.Max(index, last);
        }

        return index;
    }

    /// <summary>True if the entries that are not applied yet take too much memory.</summary>
    public bool IsCrowded(ulong applied) => _bytes > MemoryBytes && _batches.Where(batch => batch.Last > applied).Sum(static batch => batch.Bytes) > MemoryBytes;

    public void Compacted(ulong index)
    {
        while (_batches.TryPeek(out (ulong Last, long Bytes) oldest) && oldest.Last <= index)
            _bytes -= _batches.Dequeue().Bytes;
    }

    /// <summary>A leader's snapshot has taken the place of everything.</summary>
    public void Clear()
    {
        _batches.Clear();
        _bytes = 0;
    }

    private void KeepBefore(ulong index)
    {
        _batches = new(_batches.Where(batch => batch.Last < index));
        _bytes = _batches.Sum(static batch => batch.Bytes);
    }
}
