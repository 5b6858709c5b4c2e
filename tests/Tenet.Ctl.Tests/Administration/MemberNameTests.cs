using Tenet.CommandLine;
using Tenet.Ctl.Members;
using Tenet.Ctl.Tests.Undoing;
using Tenet.Hosting;
using Tenet.Server;

namespace Tenet.Ctl.Tests.Administration;

public sealed class MemberNameTests
{
    private static readonly Protocol.Etcdserverpb.Member[] Members =
    [
        new() { ID = 0x1f, Name = "n1" }, new() { ID = 0x2f, Name = "db1" }, new() { ID = 0x3f, Name = "3f" }, new() { ID = 0x4f, Name = "" },
        new() { ID = 0x5f, Name = "twin" }, new() { ID = 0x6f, Name = "twin" }, new() { ID = 0x7f, Name = "2f" },
    ];

    [Theory]
    [InlineData("n1", 0x1f)]
    [InlineData("000000000000000000000001F", 0x1f)]
    [InlineData("db1", 0x2f)]
    [InlineData("02f", 0x2f)]
    [InlineData("3f", 0x3f)]
    [InlineData("N1", 0)]
    [InlineData("", 0)]
    public void A_text_is_a_name_or_an_id(string text, ulong expected) => Assert.Equal(expected, new MemberIdentifier(text).Find(Members)?.ID ?? 0);

    [Theory]
    [InlineData("twin", "2 members have the name twin. Use an ID: 5f or 6f")]
    [InlineData("2f", "2f is the ID of one member and the name of another. Use 02f for the member with that ID, and 7f for the one with that name")]
    public void A_text_that_fits_two_members_is_refused(string text, string expected) =>
        Assert.Equal(expected, Assert.Throws<CommandException>(() => new MemberIdentifier(text).Find(Members)).Message);

    [Theory]
    [InlineData("xyz", "invalid syntax")]
    [InlineData("-1", "invalid syntax")]
    [InlineData("", "invalid syntax")]
    [InlineData("11112222333344445", "value out of range")]
    public async Task An_unknown_name_gets_etcdctls_error_and_the_names(string text, string problem)
    {
        await using Stage stage = await Stage.StartAsync();
        string cause = $"strconv.ParseUint: parsing \"{text}\": {problem}";
        string names = $"No member has the name \"{text}\". The members are: default\n";

        Assert.Equal(new(128, "", $"Error: bad member ID arg ({cause}), expecting ID in Hex\n{names}"), await stage.RunAsync($"member remove -- {text}"));
        Assert.Equal(new(128, "", $"Error: {cause}\n{names}"), await stage.RunAsync($"move-leader -- {text}"));
    }

    [Theory]
    [InlineData("second")]
    [InlineData("db2")]
    public async Task A_member_is_promoted_updated_made_leader_and_removed_by_its_name(string name)
    {
        string[] peers = [$"http://127.0.0.1:{Ports.Next()}", $"http://127.0.0.1:{Ports.Next()}"];
        await using Stage stage = await Stage.StartAsync(
            member => member with { AdvertisePeerUrls = [peers[0]], StrictReconfigCheck = false }, host => host with { ListenPeerUrls = [EtcdUrl.Parse(peers[0])] });
        (await stage.RunAsync($"member add {name} --learner --peer-urls {peers[1]}")).Says(0);
        (await stage.RunAsync("member promote other")).Says(128, "(no name until it has started)");
        TenetOptions options = TenetOptions.InMemory(name) with { ListenPeerUrls = [EtcdUrl.Parse(peers[1])] };
        await using TenetMember second = await TenetMember.StartAsync(options with
        {
            Member = options.Member with
            {
                AdvertisePeerUrls = [peers[1]],
                InitialClusterState = InitialClusterState.Existing,
                InitialCluster = [new("default", [peers[0]]), new(name, [peers[1]])],
            },
        });

        await stage.RunUntilWellAsync($"member promote {name}");
        string id = (await stage.RunAsync("member list")).Out.Split('\n').Single(line => line.Contains($", {name},", StringComparison.Ordinal)).Split(',')[0];
        (await stage.RunAsync($"member update {name} --peer-urls {peers[1]}")).Says(0, $"{id} updated");
        (await stage.RunAsync($"move-leader {name}")).Says(0, $" to {id}\n");
        await stage.RunUntilWellAsync("member update default --peer-urls " + peers[0]);
        (await stage.RunAsync("member remove 1234")).Says(1, "etcdserver: member not found");
        (await stage.RunAsync($"member remove {name}")).Says(0, $"{id} removed");
    }
}
