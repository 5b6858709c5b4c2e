using Tenet.Client;
using Tenet.Hosting.Testing;

namespace Tenet.Ctl.Tests.Connecting;

/// <summary>The tool loses the answer to a write.</summary>
public sealed class RepeatedWriteTests
{
    private const string Write = "tenet-write-id";

    [Fact]
    public async Task A_put_leaves_a_frozen_member_and_prints_its_own_result()
    {
        await using TenetTestCluster cluster = await TenetTestCluster.StartAsync();
        await using TenetClient client = cluster.CreateClient();
        using FaultyRelay relay = RelayTo(cluster);
        await client.Kv.PutAsync("a", "old");
        Task<int> frozen = relay.LoseAnswerToAsync(Write);
        (int exitCode, string output, string error) = await Tool.RunAsync("put", "a", "new", "--prev-kv", "--endpoints", string.Join(',', relay.Endpoints), "--command-timeout", "60s");
        await frozen;
        Assert.True(exitCode == 0, error);
        Assert.Equal("OK\na\nold\n", output);
        Assert.Equal(2, (await client.Kv.GetAsync("a"))!.Version);
    }

    [Fact]
    public async Task A_result_that_is_compacted_is_reported_as_a_write_that_has_happened()
    {
        await using TenetTestCluster cluster = await TenetTestCluster.StartAsync(members: 1);
        await using TenetClient client = cluster.CreateClient();
        using FaultyRelay relay = RelayTo(cluster);
        await client.Kv.PutAsync("a", "old");
        Task<int> sent = relay.LoseAnswerToAsync(Write);
        Task<(int ExitCode, string Out, string Error)> put = Tool.RunAsync("put", "a", "new", "--prev-kv", "--endpoints", relay.Endpoints[0], "--command-timeout", "60s");
        await sent;
        await Eventually.TrueAsync("it is applied", async _ => (await client.Kv.GetAsync("a"))!.Version == 2);
        await client.Kv.CompactAsync((await client.Kv.PutAsync("a", "later")).Revision, physical: true);
        relay.Cut();
        (int exitCode, _, string error) = await put;
        Assert.Equal(1, exitCode);
        Assert.Contains("Error: etcdserver: the write was carried out, but its answer is lost: it was applied at revision 3;", error, StringComparison.Ordinal);
    }

    private static FaultyRelay RelayTo(TenetTestCluster cluster)
    {
        FaultyRelay? relay = null;
        cluster.CreateClient(options => relay = new(cluster.Endpoints, options.Connect)).Dispose();
        return relay!;
    }
}
