using Tenet.Protocol.Tenetpb;
using Tenet.Server.Peers;

namespace Tenet.Server.Features.Journal;

/// <summary>Gives the changes of one call their times and authors, from whoever has them: this member, another, or the archive.</summary>
internal sealed class ChangeStamps(RevisionTimes recorded, PeerRecords peers, ArchivedRecords archived, CancellationToken cancellation)
{
    private bool _lacksRecords;

    /// <summary>Why some revisions have no author; empty if all were recorded.</summary>
    public string Lack => _lacksRecords ? $"{MembersLack}, and {archived.Failure ?? "the archive begins later"}" : "";

    private string MembersLack => peers.Failed.Count > 0 ? $"no answer came from {PeerSurvey.Names(peers.Failed)}" : "no member has recorded them";

    /// <summary>What a member has recorded replaces what the archive says, because its times are finer.</summary>
    /// <returns>The revisions that no member has recorded.</returns>
    public async Task<List<RevisionChanges>> AskMembersAsync(IReadOnlyList<RevisionChanges> page)
    {
        long[] revisions = [.. page.Select(static each => each.Revision)];
        RevisionFacts[] facts = recorded.FactsOf(revisions);
        await peers.CompleteAsync(revisions, facts, cancellation);
        foreach ((RevisionChanges changes, RevisionFacts known) in page.Zip(facts))
        {
            if (known.UnixNanos != 0)
                changes.UnixNanos = known.UnixNanos;
            if (known.Author.IsKnown)
                changes.Author = known.Author.ToMessage();
        }

        return [.. page.Where((_, at) => !facts[at].IsRecorded)];
    }

    public async Task AskArchiveAsync(List<RevisionChanges> unrecorded, Func<string, Task> report)
    {
        foreach (RevisionChanges changes in unrecorded)
        {
            RevisionChanges? found = await archived.FindAsync(changes.Revision, report);
            _lacksRecords |= found is null;
            changes.Author = found?.Author;
            if (changes.UnixNanos == 0)
                changes.UnixNanos = found?.UnixNanos ?? 0;
        }
    }

    /// <summary>The member reads its archive for one at a time.</summary>
    public ValueTask ReleaseArchiveAsync() => archived.DisposeAsync();
}
