using Tenet.Foundation.Logging;
using Tenet.Protocol.Versions;
using Tenet.Server.Peers;
using Tenet.Server.Tasks;
using Tenet.State.Members;

namespace Tenet.Server.Startup;

/// <summary>
/// Keeps a member from starting beside an etcd that its entries would end (docs/spec/consensus.md, 7.6). Every start passes it before it writes to a
/// log or a database, so etcd can take the member's place again.
/// </summary>
internal sealed class OldPeerCheck(MemberOptions options, MemberEnvironment environment)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    /// <param name="stored">The cluster version in this member's data; null if it has none.</param>
    /// <param name="others">The other members.</param>
    /// <param name="isVoter">True if this member counts towards a majority.</param>
    /// <exception cref="MemberStartException">A member is too old.</exception>
    public async Task RunAsync(Version? stored, IReadOnlyList<ClusterMember> others, bool isVoter)
    {
        Version? inForce = stored;
        for (bool isFirst = true; ClusterVersions.MayHaveOldMembers(inForce); isFirst = false)
        {
            List<(ClusterMember Member, PeerVersions Versions)> answers = await AskAsync(others);
            inForce = answers.Select(static answer => answer.Versions.Cluster).Append(inForce).Max();
            if (!ClusterVersions.MayHaveOldMembers(inForce))
                return;
            if (answers.Find(static answer => OldestEtcd.IsOlder(answer.Versions.Server)) is ({ } old, { } versions))
                throw ClusterVersions.Beside(old, versions.Server);

            // Only a version that an old etcd has caused is a reason to distrust silent members.
            if (inForce is null || inForce == ClusterVersions.Provisional)
                return;
            environment.Peers.AnnounceVersion();
            int own = isVoter ? 1 : 0;
            if (own + answers.Count(static answer => !answer.Member.IsLearner) > (own + others.Count(static other => !other.IsLearner)) / 2)
                return;
            Say(inForce, isFirst);
            await Task.Delay(Pause, environment.Clock, environment.StartCancellation);
        }
    }

    /// <summary>Asks all members at once. One answer with a cluster version that rules out old members is enough.</summary>
    private async Task<List<(ClusterMember Member, PeerVersions Versions)>> AskAsync(IReadOnlyList<ClusterMember> others)
    {
        List<(ClusterMember Member, PeerVersions Versions)> answers = [];
        List<Task<(ClusterMember Member, PeerVersions? Versions)>> open = [.. others.Select(AskAsync)];
        while (open.Count > 0 && answers.TrueForAll(static answer => ClusterVersions.MayHaveOldMembers(answer.Versions.Cluster)))
        {
            Task<(ClusterMember Member, PeerVersions? Versions)> next = await Task.WhenAny(open);
            open.Remove(next);
            if (await next is (var member, { } versions))
                answers.Add((member, versions));
        }

        return answers;
    }

    private async Task<(ClusterMember Member, PeerVersions? Versions)> AskAsync(ClusterMember other)
    {
        (PeerVersions? versions, _) = await environment.Questions.FirstAsync(
            other.PeerUrls, options.BootstrapTimeout, static (client, url, token) => client.GetVersionsAsync(url, token), null, environment.StartCancellation);
        return (other, versions);
    }

    private void Say(Version inForce, bool isFirst)
    {
        string reason = $"the cluster version is {inForce.ToString(2)}, and no majority of the voters answers with etcd {OldestEtcd.Version} or later. "
            + $"If all members of etcd are stopped, start Tenet on the others too. Otherwise: {OldestEtcd.Advice}";
        environment.Waits?.Invoke(reason);
        if (isFirst)
            environment.Log.Warn("this member waits for its peers, and changes no file", new LogField("reason", reason));
    }
}
