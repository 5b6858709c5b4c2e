namespace Tenet.Server.Features.Journal;

/// <summary>Finds times and revisions in the blocks of a journal. After the clock was set back, a time means its latest occurrence.</summary>
internal static class JournalSearch
{
    /// <summary>Gets the state that was current when a millisecond began. The blocks must reach that time, or have all that is committed.</summary>
    /// <returns>Null if the revision is not certain. The entry is 0 if only the revision is. The state lasted at least until <c>Until</c>.</returns>
    public static (long Revision, ulong Entry, long Until)? StateAt(JournalBlock[] blocks, long time)
    {
        int first = Array.FindLastIndex(blocks, block => block.First.Time < time);
        if (first < 0)
            return null;
        EntryRecord last = default;
        ulong entry = 0;
        foreach (EntryRecord record in blocks.Skip(first).SelectMany(static block => block.Records))
        {
            if (record.Time < time)
                entry = record.Index;
            else if (record.Ends(last))
                return (last.Revision, entry, record.Time);
            else if (record.Revision != last.Revision)
                return null;
            else if (record.Index != last.Index)
                entry = 0;
            last = record;
        }

        return (last.Revision, entry, long.MaxValue);
    }

    /// <summary>Gets the record of the entry that made each revision; the default value where there is none.</summary>
    /// <param name="blocks">The blocks.</param>
    /// <param name="revisions">In rising order.</param>
    public static EntryRecord[] MakersOf(JournalBlock[] blocks, ReadOnlySpan<long> revisions)
    {
        EntryRecord[] makers = new EntryRecord[revisions.Length];
        (long lastRevision, long lastTime) = (long.MaxValue, long.MaxValue);
        foreach (JournalBlock block in Enumerable.Reverse(blocks))
        {
            int found = revisions.BinarySearch(block.First.Revision);
            int first = found < 0 ? ~found : found;
            if (first < revisions.Length && revisions[first] <= lastRevision)
                Fill(block, lastTime, revisions[first..], makers.AsSpan(first));
            (lastRevision, lastTime) = (block.First.Revision, Math.Min(lastTime, block.First.Time));
        }

        return makers;
    }

    /// <summary>Gets the last revision up to a limit that <see cref="MakersOf"/> has no record for.</summary>
    public static long LastWithoutMaker(JournalBlock[] blocks, long until)
    {
        (long last, long reached) = (1, 1);
        foreach (EntryRecord record in blocks.SelectMany(static block => block.Records).TakeWhile(_ => reached < until))
        {
            long skippedTo = record.Author is null ? record.Revision : record.Revision - 1;
            if (skippedTo > reached)
                last = skippedTo;
            reached = record.Revision;
        }

        return reached < until ? until : Math.Min(last, until);
    }

    /// <summary>A record after <paramref name="lastTime"/> counts as late: the clock was set back since, so its time means another state.</summary>
    private static void Fill(JournalBlock block, long lastTime, ReadOnlySpan<long> revisions, Span<EntryRecord> makers)
    {
        int next = 0;
        foreach (EntryRecord record in block.Records)
        {
            while (next < revisions.Length && revisions[next] < record.Revision)
                next++;
            if (next == revisions.Length)
                return;
            if (record.Revision == revisions[next] && record.Author is not null)
                makers[next] = record with { IsLate = record.IsLate || record.Time > lastTime };
        }
    }
}
