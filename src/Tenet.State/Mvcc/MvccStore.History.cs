using Tenet.Foundation.Binary;
using Tenet.Protocol.Errors;
using Tenet.State.Backends;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <content>History by revision, for watchers that catch up.</content>
public sealed partial class MvccStore
{
    private const long LargeRevisionBytes = 8 << 20;

    /// <summary>
    /// Reads the events of complete revisions from <paramref name="fromRevision"/> (at least 1) on, and stops after about <paramref
    /// name="maxBytes"/> of records. Any thread.
    /// </summary>
    /// <returns>An error if the revision is before the compact revision. A future revision gives an empty page.</returns>
    public Outcome<HistoryPage> ReadHistory(long fromRevision, long maxBytes) => ReadHistory(fromRevision, maxBytes, watched: null);

    /// <summary>
    /// As the other overload. A page for <paramref name="watched"/> keys may lack the events of other keys, and ends before a revision that is too large
    /// to hold. If that is the first one, the page stands for it, without events (<see cref="HistoryPage.IsLarge"/>).
    /// </summary>
    internal Outcome<HistoryPage> ReadHistory(long fromRevision, long maxBytes, IReadOnlyList<WantedKeys>? watched)
    {
        using ReadView view = OpenView(fromRevision);
        if (fromRevision < view.CompactRevision)
            return EtcdErrors.Compacted;
        List<MvccEvent> events = [];
        if (fromRevision > view.CurrentRevision)
            return new HistoryPage(events, fromRevision);
        HistoryCursor cursor = new(this, view, watched, new Revision(fromRevision, 0), view.CurrentRevision);
        long bytes = 0;
        int firstOfRevision = 0;
        long bytesBeforeRevision = 0;
        while (cursor.MoveNext())
        {
            (Revision revision, bool tombstone) = cursor.Position;
            if (events.Count > 0 && revision.Main != events[^1].Revision.Main)
            {
                if (bytes >= maxBytes)
                    return new HistoryPage(events, revision.Main);
                (firstOfRevision, bytesBeforeRevision) = (events.Count, bytes);
            }

            if (watched is not null && (events.Count - firstOfRevision == MvccWrite.PartEvents || bytes - bytesBeforeRevision > LargeRevisionBytes))
                return firstOfRevision > 0 ? new HistoryPage(events[..firstOfRevision], revision.Main) : new HistoryPage([], revision.Main + 1) { IsLarge = true };
            events.Add(ReadEvent(revision, tombstone, cursor.Record));
            bytes += cursor.Record.Length;
        }

        return new HistoryPage(events, view.CurrentRevision + 1);
    }

    /// <summary>Reads the events of a key range in one slice of the history.</summary>
    /// <param name="view">Keeps the history readable.</param>
    /// <param name="range">The keys whose events are wanted.</param>
    /// <param name="from">The first position; afterwards the first one of the next slice.</param>
    /// <param name="last">The last position.</param>
    /// <param name="recordsMax">The slice ends after this many records, wanted or not.</param>
    /// <param name="bytesMax">It also ends after about this many bytes of them.</param>
    /// <param name="events">Receives the events.</param>
    /// <returns>False if no slice follows.</returns>
    /// <exception cref="ViewRevokedException">The view is revoked.</exception>
    internal bool ReadEvents(PinnedView view, KeyRange range, ref Revision from, Revision last, int recordsMax, long bytesMax, List<MvccEvent> events)
    {
        using BackendRead read = OpenRead(view);
        BackendCursor cursor = ScanFrom(read, from);
        long bytes = 0;
        for (int visited = 0; cursor.MoveNext(); visited++)
        {
            (from, bool tombstone) = ReadStoredRevision(cursor.Key);
            if (from > last)
                return false;
            if (visited == recordsMax || bytes >= bytesMax)
                return true;
            bytes += cursor.Value.Length;
            if (range.Contains(ReadUserKey(cursor.Value, from)))
                events.Add(ReadEvent(from, tombstone, cursor.Value));
        }

        return false;
    }

    /// <summary>Gets the first event of a revision that no compaction has removed; null if there is none.</summary>
    internal MvccEvent? FirstEventOf(long revision)
    {
        using BackendRead read = _backend.OpenRead();
        BackendCursor cursor = ScanFrom(read, new Revision(revision, 0));
        if (!cursor.MoveNext())
            return null;
        (Revision found, bool tombstone) = ReadStoredRevision(cursor.Key);
        return found.Main == revision ? ReadEvent(found, tombstone, cursor.Value) : null;
    }

    internal static BackendCursor ScanFrom(BackendRead read, Revision from)
    {
        var start = new byte[Revision.KeyLength];
        from.Write(start);
        return read.Scan(Bucket.Key, start, isCompared: read.Records.IsUnprotected(from));
    }

    private MvccEvent ReadEvent(Revision revision, bool tombstone, ReadOnlySpan<byte> stored)
    {
        if (!KeyValueRecord.TryRead(stored, out KeyValueFields fields))
            ReadUserKey(stored, revision);
        if (tombstone)
            return MvccEvent.Deletion(revision, fields.Key, out _);

        // Stored records are canonical, whichever program wrote them; a non-canonical one would not begin with its key.
        byte[] record = stored[..Math.Min(stored.Length, KeyValueRecord.KeyOffset(fields.Key.Length) + fields.Key.Length)].EndsWith(fields.Key)
            ? LargeArrays.Copy(stored)
            : KeyValueRecord.Encode(fields);
        return MvccEvent.Put(revision, record, fields.Key.Length, fields.CreateRevision);
    }
}
