using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Raft;

namespace Tenet.Wal.Reading;

/// <summary>Entries of a log that may be in use, read from its files in order.</summary>
/// <remarks>
/// An entry that was not committed may have been replaced later in the log. So the log is read twice: first to find such places, then to
/// return the entries that were not replaced. Only the current entry is in memory.
/// </remarks>
internal sealed class EntryRange
{
    private const int AttemptsMax = 4;

    private readonly IFileSystem _files;
    private readonly List<WalSegment> _segments;
    private readonly ulong _first;
    private readonly ulong _last;
    private bool _endsAtDamage;

    // The places where the log goes back to an earlier index and overwrites entries: the record's ordinal, and that index. Rare.
    private readonly List<(long Record, ulong Index)> _returns = [];

    private EntryRange(IFileSystem files, List<WalSegment> segments, ulong first, ulong last)
    {
        _files = files;
        _segments = segments;
        _first = first;
        _last = last;
    }

    /// <summary>Finds a range of committed entries.</summary>
    /// <returns>Null if the log does not have all of them (any more).</returns>
    /// <exception cref="IOException">The files cannot be read, or are damaged.</exception>
    public static EntryRange? Find(IFileSystem files, string directory, ulong first, ulong last)
    {
        for (int attempt = 1; ; attempt++)
        {
            EntryRange range = new(files, SegmentsFrom(files, directory, first), first, last);
            try
            {
                return range.HasAll() ? range : null;
            }
            catch (CorruptionException) when (attempt < AttemptsMax)
            {
                // The log is being written, so its last record may have been there only in part. Real damage is still there the next time.
            }
        }
    }

    /// <summary>Finds a range of entries in the part of a log that is before any damage.</summary>
    /// <returns>Null if that part does not have all of them.</returns>
    public static EntryRange? FindBeforeDamage(IFileSystem files, string directory, ulong first, ulong last)
    {
        EntryRange range = new(files, SegmentsFrom(files, directory, first), first, last) { _endsAtDamage = true };
        bool hasAll = range.HasAll();

        // What could be read once must not go missing in silence.
        range._endsAtDamage = false;
        return hasAll ? range : null;
    }

    /// <summary>The entries in Raft's encoding. Each is valid until the next one is read.</summary>
    /// <exception cref="IOException">The files cannot be read, or are damaged.</exception>
    public IEnumerable<(ulong Index, ReadOnlyMemory<byte> Data)> Read()
    {
        // lowestAfter[i] is the lowest index that the log goes back to from _returns[i] on.
        ulong[] lowestAfter = new ulong[_returns.Count + 1];
        lowestAfter[^1] = ulong.MaxValue;
        for (int i = _returns.Count - 1; i >= 0; i--)
            lowestAfter[i] = Math.Min(lowestAfter[i + 1], _returns[i].Index);
        int passed = 0;
        foreach ((long record, WalRecord found) in Records())
        {
            if (found.Kind != WalRecordKind.Entry)
                continue;
            ulong index = found.ReadEntry().Index;
            while (passed < _returns.Count && _returns[passed].Record <= record)
                passed++;
            if (index >= _first && index <= _last && index < lowestAfter[passed])
                yield return (index, found.Data);
            if (index >= _last && passed == _returns.Count)
                yield break;
        }
    }

    /// <summary>The segments from the one that can have an entry on.</summary>
    public static List<WalSegment> SegmentsFrom(IFileSystem files, string directory, ulong first)
    {
        IReadOnlyList<WalSegment> all = WalSegment.Of(files, directory);
        int start = all.Count - 1;
        while (start > 0 && all[start].FirstIndex > first)
            start--;
        return [.. all.Skip(start)];
    }

    private bool HasAll()
    {
        ulong lowest = ulong.MaxValue;
        ulong latest = 0;

        // The first entry of each term, among those that were not replaced.
        List<(ulong Index, ulong Term)> terms = [];
        foreach ((long record, WalRecord found) in Records())
        {
            if (found.Kind == WalRecordKind.Snapshot)
            {
                // A member's own snapshot covers entries that are in its log. A leader's snapshot replaces a log that has different entries or lacks
                // them, so the entries before it may never have been committed.
                WalSnapshot snapshot = found.ReadSnapshot();
                if (snapshot.Index < lowest || (snapshot.Index <= latest && terms.FindLast(term => term.Index <= snapshot.Index).Term == snapshot.Term))
                    continue;
                _returns.Add((record, snapshot.Index + 1));
                terms.Clear();
                lowest = snapshot.Index + 1;
                latest = snapshot.Index;
                continue;
            }

            Entry entry = found.ReadEntry();
            if (latest != 0 && entry.Index <= latest)
            {
                _returns.Add((record, entry.Index));
                terms.RemoveAll(term => term.Index >= entry.Index);
            }

            // The log continues after a gap.
            if (entry.Index > latest + 1)
                lowest = entry.Index;
            lowest = Math.Min(lowest, entry.Index);
            latest = entry.Index;
            if (terms.Count == 0 || terms[^1].Term != entry.Term)
                terms.Add((entry.Index, entry.Term));
        }

        return lowest <= _first && latest >= _last;
    }

    /// <summary>Entries and snapshots, each with its ordinal among all records.</summary>
    private IEnumerable<(long Record, WalRecord Found)> Records()
    {
        using WalReader reader = WalReader.Open(_files, _segments);
        for (long record = 0; Next(reader, out WalRecord found); record++)
        {
            if (found.Kind is WalRecordKind.Entry or WalRecordKind.Snapshot)
                yield return (record, found);
        }
    }

    private bool Next(WalReader reader, out WalRecord found)
    {
        try
        {
            bool exists = reader.Next(out found);

            // The checksum does not cover the type of a record.
            if (_endsAtDamage && found.Kind == WalRecordKind.Entry && exists)
                found.ReadEntry();
            else if (_endsAtDamage && found.Kind == WalRecordKind.Snapshot && exists)
                found.ReadSnapshot();
            return exists;
        }
        catch (IOException) when (_endsAtDamage)
        {
            found = default;
            return false;
        }
    }
}
