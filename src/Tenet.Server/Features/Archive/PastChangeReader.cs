using Tenet.Protocol.Tenetpb;
using Tenet.Raft;
using Tenet.Server.Apply;
using Tenet.State.Apply;
using Tenet.State.Mvcc;

namespace Tenet.Server.Features.Archive;

/// <summary>Sends the changes that a replay makes, before the replay compacts them.</summary>
internal sealed class PastChangeReader(PastMarks marks, ChangeScan scan, Pace pace, Action<ChangesResponse> send) : IPastReader
{
    private const int UnsentMax = 1_024;

    private readonly Dictionary<long, (EntryAuthor Author, DateTimeOffset? Time)> _unsent = [];

    /// <summary>The last revision. A copy can be ahead of it.</summary>
    public required long Until { get; init; }

    public required bool AdmitsByCertificate { get; init; }

    public required CancellationToken Cancellation { get; init; }

    public void Applying(MemberData state, Entry entry)
    {
        if (state.Store.CurrentRevision < scan.Reached)
            return;
        DateTimeOffset? time = marks.TimeOf(entry.Index);
        if (EntryRequests.Of(entry) is not { } request)
            return;
        if (request.Compaction is not null || _unsent.Count >= UnsentMax)
            Finish(state);

        // The last entry before a revision exists is the one that makes it.
        _unsent[state.Store.CurrentRevision + 1] = (EntryAuthor.Of(request, entry.Data.Span, AdmitsByCertificate), time);
    }

    public void Finish(MemberData state)
    {
        if (state.Store.CompactRevision > scan.Reached)
            throw new PastLackException($"the archive begins later: it has the changes after revision {state.Store.CompactRevision}");
        for (long until = Math.Min(Until, state.Store.CurrentRevision); scan.Reached < until; pace.Rest())
        {
            Cancellation.ThrowIfCancellationRequested();
            scan.Step(state.Store, view: null, until);
            if (scan.PageBytes > 0)
                send(new ChangesResponse { Revisions = { scan.TakePage().Select(Describe) }, Progress = $"reading the archive, at revision {scan.Reached} of {Until}" });
        }

        _unsent.Clear();
    }

    private RevisionChanges Describe(RevisionChanges changes)
    {
        (EntryAuthor author, DateTimeOffset? time) = _unsent.GetValueOrDefault(changes.Revision);
        changes.Author = author.ToMessage();
        changes.UnixNanos = time is { } known ? UnixNanos.Of(known) : 0;
        return changes;
    }
}
