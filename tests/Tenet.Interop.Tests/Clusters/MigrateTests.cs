using System.Text.Json.Nodes;
using Tenet.CommandLine;
using Tenet.Ctl;
using Tenet.Interop.Tests.Processes;

namespace Tenet.Interop.Tests.Clusters;

/// <summary><c>tenetctl migrate</c> with real etcd.</summary>
[Trait("Run", "Long")]
public sealed class MigrateTests
{
    private const string Brief = "--command-timeout=2s";

    private static readonly ClusterSettings Settings = new() { StrictReconfigurationCheck = false };

    [InteropFact]
    public Task Its_advice_leads_to_Tenet_and_back_under_load_with_the_leader_last() => Cluster.RunAsync(Settings, Composition.Programs(Composition.NNN), async cluster =>
    {
        await using ClusterLoad load = ClusterLoad.Start(cluster, 1);
        foreach (ServerBinary program in new[] { Binaries.Subject, Binaries.NewEtcd })
        {
            for (int left = 3; left > 0; left--)
            {
                await load.GoesOnAsync();
                JsonNode advice = await SaysAsync(cluster, "0 ready equal", $"--back={program.IsEtcd}");
                ClusterMember next = cluster.Members.Single(member => member.Name == (string?)advice["next"]!["name"]);
                Assert.True(left == 1 || next != await cluster.LeaderAsync());
                Assert.NotEqual(program, next.Binary);
                await RestartAsync(cluster, next, program);
            }

            await SaysAsync(cluster, "0 done equal", $"--back={program.IsEtcd}");
        }

        await load.StopAndCheckAsync();
    });

    [InteropFact]
    public Task The_backup_that_it_advises_works_as_printed_when_all_members_are_named() => Cluster.RunAsync(Settings, Composition.Programs(Composition.NNN), async cluster =>
    {
        await SaysAsync(cluster, "0 ready equal");
        using Scratch scratch = new();
        ServerBinary tool = Binaries.Built("tenetctl");
        await File.WriteAllTextAsync(scratch["tenetctl"], $"#!/bin/sh\nexec {tool.FileName} {string.Join(' ', tool.Prefix)} \"$@\"\n");
        string all = string.Join(',', cluster.Members.Select(static member => member.ClientUrl));
        foreach (string migrate in new[] { $"tenetctl migrate --endpoints {all}", $"export ETCDCTL_ENDPOINTS={all}; tenetctl migrate" })
        {
            await Tool.OutputAsync("sh", "-ec", $"""
                cd {scratch.Path}; chmod +x tenetctl; PATH=$PWD:$PATH
                {migrate} >report
                eval "$(sed -n 's/.*Save a backup first: `\([^`]*\)`.*/\1/p' report)"
                rm before.db
                """);
        }
    });

    [InteropFact]
    public Task It_writes_nothing_and_no_compaction_makes_equal_data_differ() => Cluster.RunAsync(Settings, Composition.Programs("Etcd3530 Etcd3516 Tenet"), async cluster =>
    {
        ClusterMember first = cluster.Members[0];
        await Services.FillAsync(first, "kept", 600);
        await SaysAsync(cluster, "0 ready equal");
        Task asking = Task.WhenAll(Enumerable.Range(0, 4).Select(async _ => Assert.Matches("^(0 ready equal|8 cannot_tell cannot_tell)$", (await AskAsync(cluster)).Summary)));
        do
        {
            await first.Client.CompactAsync((await first.Client.PutAsync("kept/1", "again")).Value.Header.Revision);
        }
        while (!asking.IsCompleted);
        await asking;

        // The restart drops the hash that the others have kept from the last compaction.
        await RestartAsync(cluster, cluster.Members[1], Binaries.OldEtcd);
        await SaysAsync(cluster, "0 ready equal");
        ulong entries = (await first.StatusAsync()).RaftIndex;
        await SaysAsync(cluster, "0 ready equal");
        Assert.Equal(entries, (await first.StatusAsync()).RaftIndex);
    });

    [InteropFact]
    public Task A_learner_goes_first_and_one_wrong_bit_or_a_missing_member_blocks() => Cluster.RunAsync(Settings, Composition.Programs(Composition.NNN), async cluster =>
    {
        await Services.FillAsync(cluster.Members[0], "kept", 600);
        ClusterMember learner = await cluster.AddAsync(Binaries.NewEtcd, learner: true);
        Assert.Equal(learner.Name, (string?)(await SaysAsync(cluster, "0 ready equal"))["next"]!["name"]);
        foreach (ClusterMember member in new[] { learner, cluster.Members[2] })
        {
            await Cluster.StopAsync(member);
            await SaysAsync(cluster, "7 blocked cannot_tell unreachable", Brief);
            CorruptionTests.FlipBit(member, null);
            await member.RestartAsync();
            Assert.Contains($"[{member.Name}]", (string?)(await SaysAsync(cluster, "7 blocked different data_differs"))["data"]!["message"]);
        }
    });

    [InteropFact]
    public Task Each_obstacle_of_a_single_member_is_named_and_goes_away_as_advised() => Cluster.RunAsync(Settings, [Binaries.NewEtcd], async cluster =>
    {
        const string Pause = "--allow-downtime";
        ClusterMember member = cluster.Members[0];
        await SaysAsync(cluster, "7 blocked one_member quorum");
        string file = cluster.Directory("etcd.env");
        await File.WriteAllTextAsync(file, "ETCD_PROXY=on");
        await SaysAsync(cluster, "7 blocked one_member settings", Pause, "--tenet", Path.ChangeExtension(Binaries.Subject.Path, null), file);
        await SaysAsync(cluster, "8 cannot_tell one_member settings", Pause, "--tenet", file + ".missing", file);

        await RestartAsync(cluster, member, Binaries.NewEtcd, "--enable-v2", "--quota-backend-bytes=1");
        await member.Client.PutAsync("a", "1");
        await Tool.OutputAsync("curl", "-sf", "--noproxy", "*", "-XPUT", member.ClientUrl + "/v2/keys/a?value=1");
        await SaysAsync(cluster, "7 blocked one_member alarm v2_data v2_api", Pause);
        await Tool.OutputAsync("curl", "-sf", "--noproxy", "*", "-XDELETE", member.ClientUrl + "/v2/keys/a");
        await RestartAsync(cluster, member, Binaries.NewEtcd, "--snapshot-count=1");
        await cluster.EtcdctlAsync("alarm", "disarm");
        await SaysAsync(cluster, "0 ready one_member", Pause);

        await RestartAsync(cluster, member, Binaries.Subject, "--cluster-version=3.6");
        await Eventually.TrueAsync("the way back is to 3.6", async _ => (await AskAsync(cluster)).Report["way_back"]!.ToString().Contains("etcd 3.6", StringComparison.Ordinal));
        await Tool.OutputAsync("curl", "-sf", "--noproxy", "*", "-d", """{"action":"ENABLE","version":"3.5"}""", member.ClientUrl + "/v3/maintenance/downgrade");
        await cluster.EtcdctlAsync("member", "add", "late", "--learner", $"--peer-urls=http://127.0.0.1:{Ports.Next()}");
        await SaysAsync(cluster, "7 blocked cannot_tell unstarted downgrade");
    });

    [InteropFact]
    public Task With_users_only_root_can_tell() => Cluster.RunAsync(Settings, Composition.Programs("Etcd3530 Etcd3530 Tenet"), async cluster =>
    {
        foreach (string command in new[] { "user add root:pw", "user add alice:pw", "user grant-role root root", "auth enable" })
            await cluster.EtcdctlAsync(command.Split(' '));
        await SaysAsync(cluster, "0 ready equal", "--user=root:pw");
        foreach (string user in new[] { "alice:pw", "root:wrong", "" })
            await SaysAsync(cluster, "8 cannot_tell cannot_tell", "--user=" + user);
    });

    private static async Task RestartAsync(Cluster cluster, ClusterMember member, ServerBinary program, params string[] flags)
    {
        await Cluster.StopAsync(member);
        member.Binary = program;
        await member.RestartAsync(flags);
        await cluster.LeaderAsync();
    }

    /// <summary>Waits for a summary that begins so. Only a refusal that passes by itself may come before it.</summary>
    private static async Task<JsonNode> SaysAsync(Cluster cluster, string expected, params string[] flags)
    {
        (string Summary, JsonNode Report) said = ("", new JsonObject());
        await Eventually.TrueAsync(expected, async complaint =>
        {
            said = await AskAsync(cluster, flags);
            bool passes = said.Summary.Split(' ').Any(code => code is "cluster_version" or "no_leader" or "lagging");
            return !passes || complaint.Note(said.Report.ToString());
        });
        Assert.True(said.Summary.StartsWith(expected, StringComparison.Ordinal), said.Report.ToString());
        return said.Report;
    }

    /// <summary>The summary has the exit code, both verdicts, and the codes of all findings but notes.</summary>
    private static async Task<(string Summary, JsonNode Report)> AskAsync(Cluster cluster, params string[] flags)
    {
        using MemoryStream output = new();
        int exitCode = await CommandTree.Create(null).RunAsync(
            ["migrate", "-w", "json", "--endpoints", cluster.Members[0].ClientUrl, .. flags], new CommandConsole(Stream.Null, output, output));
        JsonNode report = JsonNode.Parse(output.ToArray())!;
        IEnumerable<string> codes = report["findings"]!.AsArray().Where(finding => (string?)finding!["level"] != "note").Select(finding => $" {finding!["code"]}");
        return ($"{exitCode} {report["verdict"]} {report["data"]!["verdict"]}{string.Concat(codes)}", report);
    }
}
