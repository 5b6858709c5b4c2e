using Tenet.Client;
using Tenet.Server;

namespace Tenet.Hosting.Tests;

/// <summary>Three members in this process, with real files and ports. One that is damaged heals within its <see cref="TenetMember"/>.</summary>
public sealed class SupervisionTests : IDisposable
{
    private static readonly string Value = "MARK" + new string('.', 6_000);

    private readonly string _scratch = Directory.CreateTempSubdirectory("tenet-supervision-").FullName;
    private readonly InitialMember[] _founders = [.. Enumerable.Range(0, 3).Select(static i => new InitialMember($"n{i}", [$"http://127.0.0.1:{Ports.Next()}"]))];

    public void Dispose() => Directory.Delete(_scratch, recursive: true);

    [Fact]
    public async Task A_member_whose_database_is_damaged_while_it_runs_heals_and_its_client_goes_on()
    {
        TenetMember[] members = await Task.WhenAll(_founders.Select(founder => TenetMember.StartAsync(Options(founder))));
        try
        {
            TenetMember damaged = members[0];
            ulong id = damaged.Member.Peers.MemberId;
            await using TenetClient client = damaged.CreateClient();
            await client.Kv.PutAsync("kept", Value);
            Member before = members[0].Member;
            await before.Engine.Requests.Commits.CommitAsync();
            string directory = Path.Combine(_scratch, "n0");
            await Eventually.TrueAsync("the value is in the file", () => Rot(Path.Combine(directory, "member", "snap", "db")));

            await Eventually.TrueAsync("it has healed", () => damaged.Member != before && HasCopy(directory));
            Assert.Equal(Value, await client.GetAsync("kept"));
            Assert.Equal(id, damaged.Member.Peers.MemberId);
            Assert.False(damaged.Failure.IsCompleted);
        }
        finally
        {
            await Task.WhenAll(members.Select(static member => member.StopAsync()));
        }
    }

    [Fact]
    [Trait("Run", "Long")]
    public async Task A_member_that_was_started_with_force_new_cluster_does_not_force_again_when_it_heals()
    {
        TenetOptions alone = Options(_founders[0], members: 1);
        await (await TenetMember.StartAsync(alone)).StopAsync();
        List<TenetMember> members = [await TenetMember.StartAsync(alone with { Member = alone.Member with { ForceNewCluster = true, StrictReconfigCheck = false } })];
        try
        {
            await using TenetClient client = members[0].CreateClient();
            for (int i = 1; i < 3; i++)
            {
                await client.Cluster.AddAsync(_founders[i].PeerUrls);
                TenetOptions joining = Options(_founders[i], members: i + 1);
                members.Add(await TenetMember.StartAsync(joining with { Member = joining.Member with { InitialClusterState = InitialClusterState.Existing } }));
            }

            await client.Kv.PutAsync("kept", Value);
            Member before = members[0].Member;
            await before.Engine.Requests.Commits.CommitAsync();
            string directory = Path.Combine(_scratch, "n0");
            await Eventually.TrueAsync("the value is in the file", () => Rot(Path.Combine(directory, "member", "snap", "db")));
            await Eventually.TrueAsync("it has healed", () => members[0].Member != before && HasCopy(directory));
            Assert.Equal(Value, await client.GetAsync("kept"));
            Assert.Equal(3, members[0].Member.Peers.Members.Voters.Count);
        }
        finally
        {
            await Task.WhenAll(members.Select(static member => member.StopAsync()));
        }
    }

    private static bool HasCopy(string directory) =>
        Directory.GetDirectories(directory, "member.damaged-*") is [var copy] && File.Exists(Path.Combine(copy, "damaged.json"));

    /// <summary>Changes every copy of the value. Another program does it, because .NET respects the member's lock on the file.</summary>
    private static bool Rot(string path)
    {
        const string Script = """for at in $(grep -abo MARK "$0" | cut -d: -f1); do printf X | dd of="$0" bs=1 seek="$at" conv=notrunc status=none; found=1; done; [ -n "$found" ]""";
        using var shell = System.Diagnostics.Process.Start("sh", ["-c", Script, path]);
        shell.WaitForExit();
        return shell.ExitCode == 0;
    }

    private TenetOptions Options(InitialMember founder, int members = 3) => new()
    {
        Member = new MemberOptions { Name = founder.Name, DataDirectory = Path.Combine(_scratch, founder.Name), InitialCluster = _founders[..members], AdvertisePeerUrls = founder.PeerUrls },
        ListenClientUrls = [EtcdUrl.Parse("http://127.0.0.1:0")],
        ListenPeerUrls = [EtcdUrl.Parse(founder.PeerUrls[0])],
    };
}
