using Tenet.Raft;
using Tenet.Server.Messages;

namespace Tenet.Server.Features.Journal;

/// <summary>Ties a journal to one history. Another history can have the same indexes and terms, but not the same request IDs.</summary>
/// <param name="Index">The journal's last entry.</param>
/// <param name="Term">The term of that entry.</param>
/// <param name="RequestIndex">The last entry with a request ID.</param>
/// <param name="RequestId">That ID.</param>
internal readonly record struct JournalAnchor(ulong Index, ulong Term, ulong RequestIndex, ulong RequestId)
{
    public JournalAnchor After(ulong index, ulong term, ulong requestId) => requestId == 0 ? this with { Index = index, Term = term } : new(index, term, index, requestId);

    /// <summary>True if a log has the anchor's entries.</summary>
    /// <param name="start">The snapshot with which the log begins.</param>
    /// <param name="entries">The entries after it.</param>
    /// <param name="isLast">True if the journal ends here. Only then is the term enough where the snapshot hides the request.</param>
    public bool IsIn(Snapshot start, IReadOnlyList<Entry> entries, bool isLast)
    {
        Entry At(ulong index) => index > start.Index && index - start.Index <= (ulong)entries.Count ? entries[(int)(index - start.Index - 1)] : default;
        ulong term = Index == start.Index ? start.Term : At(Index).Term;
        if (term == 0 || term != Term)
            return false;
        return RequestIndex <= start.Index ? isLast : RequestIdReader.Read(At(RequestIndex).Data.Span) == RequestId;
    }
}
