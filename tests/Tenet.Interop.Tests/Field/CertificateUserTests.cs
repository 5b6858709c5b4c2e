using Tenet.Interop.Tests.Processes;

namespace Tenet.Interop.Tests.Field;

/// <summary>A follower cannot tell the leader who its caller is, if only a certificate names that user.</summary>
[Collection(nameof(FieldTests))]
public sealed class CertificateUserTests
{
    [InteropFact]
    [Trait("Run", "Long")]
    public async Task A_follower_refuses_a_promotion_at_once_and_a_replacement_through_it_goes_to_the_leader()
    {
        await using Site site = new();
        FieldCluster cluster = new(site);
        await cluster.FoundAsync(new Dictionary<string, string[]>());
        FieldMember leader = await cluster.LeaderAsync();
        FieldMember[] followers = [.. cluster.Members.Where(member => member != leader)];
        ServerBinary tenetctl = Binaries.Built("tenetctl");
        string[] flags = [$"--endpoints={followers[0].ClientUrl}", "--command-timeout=30s", .. cluster.AsRoot];

        ToolResult refused = await Tool.RunAsync(tenetctl.FileName, [.. tenetctl.Prefix, .. flags, "member", "promote", "1"]);
        Assert.Contains("can promote only at the leader", refused.Errors);

        FieldMember joining = new(site, "m4", cluster.TokenKeyFile);
        RunningProgram replacing = site.Start("tenetctl", tenetctl, [.. flags, "member", "replace", followers[1].Name, "--name=m4", $"--peer-urls={joining.PeerUrl}"]);
        await Eventually.TrueAsync("the learner is added", () => replacing.Log.Contains("ETCD_INITIAL_CLUSTER_STATE", StringComparison.Ordinal));
        await joining.StartAsync(string.Join(',', cluster.Members.Append(joining).Select(static each => $"{each.Name}={each.PeerUrl}")), $"file://{site["archive"]}", "existing");
        Assert.True(await replacing.EndsAsync() == 0, replacing.Log);
    }
}
