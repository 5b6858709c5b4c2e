using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Raft;
using Tenet.Server.Apply;
using Tenet.Server.Messages;
using Tenet.State.Apply;
using Tenet.State.Mvcc;

namespace Tenet.Server.Features.Journal;

/// <summary>Makes the journal at a start: what the log confirms of the file, and then what the database has beyond that. In doubt it is empty.</summary>
/// <param name="member">The member.</param>
/// <param name="start">The snapshot with which its log begins.</param>
/// <param name="entries">The entries after that.</param>
/// <param name="store">Its keys.</param>
/// <param name="stored">The last entry that its database has.</param>
internal sealed class JournalRecovery(LocalMember member, Snapshot start, IReadOnlyList<Entry> entries, MvccStore store, EntryId stored)
{
    /// <returns>Null if the file cannot be used.</returns>
    public (Journal Journal, JournalAnchor Anchor)? Run(JournalFile file, long now)
    {
        try
        {
            Journal journal = new();
            JournalAnchor anchor = file.ReadInto(journal, (each, isLast) => each.IsIn(start, entries, isLast));
            return TryCatchUp(journal, ref anchor, now) ? (journal, anchor) : null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or InvalidDataException or UnsupportedEntryException)
        {
            member.Log.Warn("failed to read the journal of entries; earlier authors are not known", new LogField("error", failure.Message));
            return null;
        }
    }

    /// <returns>False if the database contradicts the journal.</returns>
    private bool TryCatchUp(Journal journal, ref JournalAnchor anchor, long now)
    {
        // A store without entries is at revision 1.
        (ulong index, long revision) = (journal.End.Index, Math.Max(1, journal.End.Revision));
        if (index >= stored.Index)
            return index > stored.Index ? revision >= store.CurrentRevision : revision == store.CurrentRevision;
        Entry[] missed = index < start.Index ? [] : [.. entries.Where(entry => entry.Index > index && entry.Index <= stored.Index)];

        // A database from a peer can be ahead of the log.
        if (missed is not [.., var last] || new EntryId(last.Term, last.Index) != stored)
            missed = [];
        List<(Entry, long)>? makers = missed is [] ? [] : RevisionMakers.Find(store, revision, missed);
        if (makers is null || revision > store.CurrentRevision)
            return false;
        foreach ((Entry entry, long made) in makers)
            journal.Add(new EntryRecord(entry.Index, made, now, IsLate: true, EntryAuthor.Of(EntryRequests.Of(entry)!, entry.Data.Span, member.Options.ClientCertAuth)));
        journal.Add(new EntryRecord(stored.Index, store.CurrentRevision, now, IsLate: true));
        foreach (Entry entry in missed)
            anchor = anchor.After(entry.Index, entry.Term, entry.Type == EntryType.Normal ? RequestIdReader.Read(entry.Data.Span) : 0);
        anchor = anchor.After(stored.Index, stored.Term, requestId: 0);
        return true;
    }
}
