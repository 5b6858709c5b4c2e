using Tenet.Protocol.Tenetpb;
using Tenet.Server.Messages;
using Tenet.State.Members;

namespace Tenet.Server.Features.Journal;

/// <summary>
/// Asks the other members for what this one has not recorded, for one call. A member lacks what it got in a snapshot, and the times of what it got
/// late. Peers are asked in turn, and one that has failed is not asked again.
/// </summary>
/// <param name="member">This member.</param>
/// <param name="state">What its loops publish.</param>
/// <param name="environment">Its network.</param>
/// <param name="members">The cluster's members.</param>
/// <param name="timeout">How long each answer may take.</param>
internal sealed class PeerRecords(LocalMember member, IEngineView state, MemberEnvironment environment, MemberStore members, TimeSpan timeout)
{
    /// <summary>So many fit into the smallest body that a peer path takes.</summary>
    public const int RevisionsMax = 4_096;

    private readonly List<ClusterMember> _failed = [];

    /// <summary>The members that were needed, and gave no answer. etcd and older Tenets never do.</summary>
    public IReadOnlyList<ClusterMember> Failed => _failed;

    private IEnumerable<ClusterMember> Others => members.Current.Members.Where(other => other.Id != member.MemberId && !_failed.Exists(failed => failed.Id == other.Id));

    /// <summary>Adds what the others know to some facts.</summary>
    /// <param name="revisions">In rising order.</param>
    /// <param name="facts">One for each revision.</param>
    /// <param name="cancellation">Ends the asking.</param>
    public async Task CompleteAsync(long[] revisions, RevisionFacts[] facts, CancellationToken cancellation)
    {
        foreach (ClusterMember peer in Others)
        {
            // Revision 1 is the empty store, which nobody has written.
            int[] open = [.. Enumerable.Range(0, facts.Length).Where(at => revisions[at] > 1 && !facts[at].IsWhole)];
            foreach (int[] some in open.Chunk(RevisionsMax))
            {
                if (await AskAsync(peer, new() { Revisions = { some.Select(at => revisions[at]) } }, cancellation) is not { } answer)
                    break;
                foreach ((int at, RevisionRecord record) in some.Zip(answer.Records))
                    facts[at] = facts[at].Or(RevisionFacts.Of(record));
            }
        }
    }

    /// <summary>Gets the best answer for a time: the first exact one, or else the first.</summary>
    /// <returns>Null if nobody knows the time.</returns>
    public async Task<TimedState?> RefineAsync(DateTimeOffset time, TimedState? best, CancellationToken cancellation)
    {
        foreach (ClusterMember peer in Others.TakeWhile(_ => best is not { IsExact: true }))
        {
            if (await AskAsync(peer, new() { UnixNanos = UnixNanos.Of(time) }, cancellation) is { State: { } found } answer && (best is null || answer.IsStateExact))
                best = new(found, answer.IsStateExact);
        }

        return best;
    }

    private async Task<PeerPastResponse?> AskAsync(ClusterMember peer, PeerPastRequest request, CancellationToken cancellation)
    {
        IEnumerable<string> urls = environment.Peers.ConnectedSince(peer.Id) is null ? [] : peer.PeerUrls;
        (PeerPastResponse? answer, _) = await environment.Questions.FirstAsync(urls, timeout, (client, url, token) => client.GetPastAsync(url, request, token), null, cancellation);

        // Another history has other writes under the same revisions.
        if (answer?.ClusterId == member.ClusterId && !state.History.IsForkOf(History.Parse(answer.History)))
            return answer;
        _failed.Add(peer);
        return null;
    }
}
