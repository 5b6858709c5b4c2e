using Tenet.Foundation.Files;
using Tenet.Offline.Snapshots;
using Tenet.Raft;
using Tenet.Server.Features.Journal;
using Tenet.Server.Messages;
using Tenet.Wal.Reading;

namespace Tenet.Offline.Salvage;

/// <summary>Finds the entries that made some revisions: the member's journal has their indexes, and its log may still have them.</summary>
internal sealed class PastEntries(IFileSystem files, string log, JournalBlock[] journal)
{
    private IEnumerable<EntryRecord> Records => journal.SelectMany(static block => block.Records);

    /// <summary>The last entry that the member is known to have applied.</summary>
    public ulong Last { get; private init; }

    /// <summary>Reads the journal. Its revisions count only if the log confirms that it is of this history.</summary>
    /// <returns>Null if it cannot be read.</returns>
    public static PastEntries? Open(IFileSystem files, string member, string log, ulong clusterId)
    {
        try
        {
            Journal journal = new();
            JournalAnchor anchor = new JournalFile(files, member, clusterId).ReadInto(journal, static (each, _) => each.RequestIndex > 0);
            EntryRange? request = anchor.RequestIndex == 0 ? null : EntryRange.FindBeforeDamage(files, log, anchor.RequestIndex, anchor.RequestIndex);
            bool isOwn = MemberLog.EntriesOf(request).Any(entry => RequestIdReader.Read(entry.Data.Span) == anchor.RequestId);
            return new PastEntries(files, log, isOwn ? journal.Blocks() : []) { Last = anchor.Index };
        }
        catch (Exception failure) when (failure is IOException or InvalidDataException)
        {
            return null;
        }
    }

    /// <summary>The revision after an entry; 0 if it is unknown.</summary>
    public long RevisionAt(ulong index) => Records.FirstOrDefault(record => record.Index == index).Revision;

    /// <summary>The entries up to an index that can have made a revision from <paramref name="first"/> on, each with the lowest and highest that it can have made.</summary>
    /// <returns>Null if some are unknown.</returns>
    public IEnumerable<(Entry Entry, long Lowest, long Highest)>? From(long first, ulong last)
    {
        EntryRecord before = Records.LastOrDefault(record => record.Revision < first);
        if (before.Index == 0)
            return null;
        if (before.Index >= last)
            return [];
        return EntryRange.FindBeforeDamage(files, log, before.Index + 1, last) is { } range ? WithRevisions(range) : null;
    }

    private IEnumerable<(Entry Entry, long Lowest, long Highest)> WithRevisions(EntryRange range)
    {
        using IEnumerator<EntryRecord> records = Records.Append(new EntryRecord(ulong.MaxValue, long.MaxValue, 0, IsLate: true)).GetEnumerator();
        records.MoveNext();
        long before = 0;
        foreach (Entry entry in MemberLog.EntriesOf(range))
        {
            for (; records.Current.Index < entry.Index; records.MoveNext())
                before = records.Current.Revision;
            if (records.Current.Revision > before)
                yield return (entry, before + 1, records.Current.Revision);
        }
    }
}
