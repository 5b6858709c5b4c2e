using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.State.Members;

namespace Tenet.Server.Tasks;

/// <summary>Asks all other members, learners too, for the hash over their history.</summary>
internal sealed class PeerHashes(LocalMember member, MemberStore members)
{
    private readonly PeerQuestions _questions = new(member.Environment);

    /// <param name="revision">Up to which revision.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async Task<IReadOnlyList<HashAnswer>> AskAsync(long revision, CancellationToken cancellation) =>
        await Task.WhenAll(members.Current.Members.Where(other => other.Id != member.MemberId).Select(other => AskAsync(other, revision, cancellation)));

    private async Task<HashAnswer> AskAsync(ClusterMember other, long revision, CancellationToken cancellation)
    {
        (PeerHash? hash, Exception? failure) = await _questions.FirstAsync(
            other.PeerUrls,
            member.Options.RequestTimeout,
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
