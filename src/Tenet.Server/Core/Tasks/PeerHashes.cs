using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.State.Members;
using Tenet.State.Mvcc;

namespace Tenet.Server.Tasks;

/// <summary>Asks all other members, learners too, for the hash over their history.</summary>
internal sealed class PeerHashes(LocalMember member, IEngineView state, PeerQuestions questions, MemberStore members)
{
    /// <param name="own">The hash that theirs are to be compared with.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async Task<IReadOnlyList<HashAnswer>> AskAsync(HashKvResult own, CancellationToken cancellation) => await Task.WhenAll(
        members.Current.Members.Where(other => other.Id != member.MemberId).Select(other => AskAsync(other, own, member.Options.RequestTimeout, cancellation)));

    /// <summary>Asks one member for a hash that can be compared with this one. The same history gives an equal hash.</summary>
    public async Task<HashAnswer> AskAsync(ClusterMember other, HashKvResult own, TimeSpan timeout, CancellationToken cancellation)
    {
        HashAnswer answer = await AskForSameRevisionsAsync(other, own, timeout, cancellation);

        // A fork is not damaged, and a CORRUPT alarm for it would stop the majority.
        if (state.Forks.Contains(other.Id))
            return new HashAnswer(other, null, null);
        return answer.Hash is { } hash && hash.Hash == own.Equivalent ? answer with { Hash = hash with { Hash = own.Hash } } : answer;
    }

    private async Task<HashAnswer> AskForSameRevisionsAsync(ClusterMember other, HashKvResult own, TimeSpan timeout, CancellationToken cancellation)
    {
        HashAnswer answer = await AskAsync(other, own.Revision, timeout, cancellation);

        // For the revision of a compaction, members answer with the hash that the compaction took of the history before it. Revision 0 gives the
        // present one, which is the same state as long as nothing was written since.
        bool isOfCompaction = own.CompactRevision == own.Revision && answer.Hash is { } hash && hash.CompactRevision < own.CompactRevision && hash.Revision == own.Revision;
        if (!isOfCompaction)
            return answer;
        HashAnswer present = await AskAsync(other, 0, timeout, cancellation);
        return present.Hash?.Revision == own.Revision ? present : answer;
    }

    private async Task<HashAnswer> AskAsync(ClusterMember other, long revision, TimeSpan timeout, CancellationToken cancellation)
    {
        (PeerHash? hash, Exception? failure) = await questions.FirstAsync(
            other.PeerUrls,
            timeout,
            (client, url, token) => client.GetHashKvAsync(url, member.ClusterId, revision, token),
            "failed hash kv request",
            cancellation);
        return new HashAnswer(other, hash, failure);
    }
}

/// <summary>A peer's answer to a hash request.</summary>
/// <param name="Member">The peer.</param>
/// <param name="Hash">The answer; null if there was none.</param>
/// <param name="Failure">Why there was none.</param>
internal sealed record HashAnswer(ClusterMember Member, PeerHash? Hash, Exception? Failure);
