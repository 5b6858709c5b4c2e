using Tenet.Foundation.Logging;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.State.Members;

namespace Tenet.Server.Tasks;

/// <summary>Asks every member for its version.</summary>
internal sealed class VersionSurvey(LocalMember member, PeerQuestions questions, MemberStore members)
{
    /// <returns>The versions that all members announce, this one included; null if one of them could not be asked.</returns>
    public async Task<IReadOnlyList<Version>?> AskAsync(CancellationToken stopping)
    {
        Task<PeerVersions?>[] asked = [.. members.Current.Members.Where(other => other.Id != member.MemberId).Select(other => AskAsync(other, stopping))];
        PeerVersions?[] answers = await Task.WhenAll(asked);
        if (answers.Contains(null))
            return null;
        Version own = ClusterVersions.Announced(members.Current, member.Options.ClusterVersion);
        return [own, .. answers.Select(static answer => answer!.Server)];
    }

    private async Task<PeerVersions?> AskAsync(ClusterMember other, CancellationToken stopping)
    {
        (PeerVersions? answer, Exception? failure) = await questions.FirstAsync(
            other.PeerUrls,
            member.Options.RequestTimeout,
            static (client, url, token) => client.GetVersionsAsync(url, token),
            "failed to reach the peer URL",
            stopping);
        if (answer is null)
        {
            member.Log.Warn(
                "failed to get version",
                new LogField("remote-member-id", other.HexId),
                new LogField("error", failure?.Message ?? "no peer URLs"));
        }

        return answer;
    }
}
