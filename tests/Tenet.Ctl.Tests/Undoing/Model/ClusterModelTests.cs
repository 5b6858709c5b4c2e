namespace Tenet.Ctl.Tests.Undoing.Model;

/// <summary>Three members with TLS and users, which are replaced one by one, while leases expire and a prefix meets its quota.</summary>
[Trait("Run", "Long")]
public sealed class ClusterModelTests
{
    /// <summary>After two replacements, only one member has the first authors. After three, only the archive has them.</summary>
    [Theory]
    [InlineData(1, 2, false)]
    [InlineData(2, 3, true)]
    public async Task Every_member_gives_the_same_answer_and_every_undo_takes_back_just_its_own_command(int seed, int replacements, bool archives)
    {
        await using TlsCluster cluster = await TlsCluster.StartAsync(archives);
        ClusterStory story = new(cluster, seed);
        await story.RunRoundAsync();
        for (int member = 0; member < replacements; member++)
        {
            await cluster.ReplaceAsync(member);
            await story.RunRoundAsync();
        }

        Assert.Equal(["a revision", "an author", "an expiry", "an import", "an undo", "the quota", "the state"], story.Seen.Order());
    }
}
