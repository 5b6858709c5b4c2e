using System.Text.Json.Nodes;
using Tenet.Interop.Tests.Clusters;
using Tenet.Interop.Tests.Processes;

namespace Tenet.Interop.Tests.Findings;

/// <summary>Members stop, freeze, heal and fork.</summary>
[Trait("Run", "Long")]
public sealed class ClusterFindingTests
{
    private static readonly ServerBinary Current = Binaries.Built("tenet");

    [LinuxFact]
    public Task A_rolling_restart_leaves_nothing_and_a_lost_quorum_shows_even_without_a_login() => Cluster.RunAsync(new(), [Current, Current, Current], async cluster =>
    {
        Observer stranger = Observer.Of(cluster);
        foreach (ClusterMember member in cluster.Members)
        {
            await Cluster.StopAsync(member);
            await stranger.SeesAsync("warning member-silent");
            await member.RestartAsync("--upkeep=auto");
            await stranger.SeesOnlyAsync(member == cluster.Members[^1] ? [] : ["info upkeep-differs"]);
        }

        await Task.WhenAll(cluster.Members.Skip(1).Select(static member => member.Program.PauseAsync()));
        await stranger.SeesOnlyAsync("critical no-leader", "critical member-silent");
        await Task.WhenAll(cluster.Members.Skip(1).Select(static member => member.Program.ResumeAsync()));
        await stranger.SeesOnlyAsync();

        await stranger.RunsAsync("user", "add", "root:secret");
        await stranger.RunsAsync("auth", "enable");
        await stranger.SeesOnlyAsync("unknown cannot-tell");
        Observer root = Observer.Of(cluster, "--user=root:secret");
        await root.SeesOnlyAsync();
        await Task.WhenAll(cluster.Members.Skip(1).Select(static member => member.Program.KillAsync()));
        Assert.Contains("the login has failed", Observer.Column(await root.SeesAsync("critical no-leader", "unknown cannot-tell"), "error")[0]);
    });

    [InteropFact]
    public async Task Etcd_and_an_older_Tenet_are_judged_as_far_as_they_tell()
    {
        using Scratch scratch = new();

        // This release has no findings.
        ServerBinary older = await Shipped.Runtime.Host.ReleasedMemberAsync("9f33e778");
        await Cluster.RunAsync(new(), [Current, Binaries.NewEtcd, older], async cluster =>
        {
            // Unlike Tenet, etcd announces a URL with a password.
            await Cluster.StopAsync(cluster.Members[1]);
            await cluster.Members[1].RestartAsync($"--advertise-client-urls=http://me:planted@127.0.0.1:{cluster.Members[1].ClientPort}");
            Observer observer = Observer.At(cluster.Members[1].ClientUrl);
            JsonNode status = await observer.SeesOnlyAsync("info no-report", "info versions-differ");
            Assert.Equal(["Tenet", "etcd", "Tenet"], Observer.Column(status, "version").Select(static version => version.Split(' ')[0]));
            await observer.RunsAsync("put", "/planted/key", "planted");
            await observer.RunsAsync("status", "--bundle", scratch["bundle"]);
            string bundle = await File.ReadAllTextAsync(scratch["bundle"]);
            Assert.All(Observer.Column(JsonNode.Parse(bundle)!, "metrics"), static metrics => Assert.Contains("etcd_server_has_leader 1", metrics));
            Assert.DoesNotContain("planted", bundle);

            await cluster.Members[0].Program.KillAsync();
            await cluster.Members[2].Program.KillAsync();
            await observer.SeesAsync("critical no-leader", "critical member-silent");
        });
    }

    [LinuxFact]
    public Task A_damaged_member_needs_a_person_and_then_heals() => Cluster.RunAsync(ClusterSettings.SmallSnapshots, [Current, Current, Current], async cluster =>
    {
        (Observer observer, ClusterMember damaged) = (Observer.Of(cluster), cluster.Members[2]);
        damaged.MayFail = true;
        await observer.RunsAsync("put", "marked", $"MARK{new string('.', 20_000)}");
        await Services.FillAsync(damaged, "later", 120);
        await Cluster.StopAsync(damaged);
        HealingTests.Rot(damaged.DataDirectory);

        // A member that has healed three times in an hour does not try again.
        for (int minutes = 1; minutes <= 3; minutes++)
            Directory.CreateDirectory($"{damaged.DataDirectory}/member.damaged-{DateTime.UtcNow.AddMinutes(-minutes):yyyyMMdd'T'HHmmss'Z'}");
        damaged.Launch(cluster.InitialCluster, "existing");
        await observer.SeesAsync("critical healing-needs-operator");
        await RestartWithoutCopiesAsync();
        await observer.SeesOnlyAsync("warning data-was-damaged");
        await RestartWithoutCopiesAsync();
        await observer.SeesOnlyAsync();

        await Cluster.StopAsync(damaged);
        Directory.Move(damaged.DataDirectory, cluster.Directory("unmounted"));
        damaged.Launch(cluster.InitialCluster, "existing");
        await observer.SeesOnlyAsync("warning healing");
        await ReturnAsync(damaged, cluster.Directory("unmounted"));
        await observer.SeesOnlyAsync();

        async Task RestartWithoutCopiesAsync()
        {
            await damaged.Program.StopAsync();
            Array.ForEach(Directory.GetDirectories(damaged.DataDirectory, "member.damaged-*"), static copy => Directory.Delete(copy, recursive: true));
            await damaged.RestartAsync();
        }
    });

    [LinuxFact]
    public Task A_member_with_another_history_refuses_all_calls_but_says_why() => Cluster.RunAsync(new(), [Current, Current, Current], async cluster =>
    {
        (Observer observer, ClusterMember odd, ClusterMember[] others) = (Observer.Of(cluster), cluster.Members[0], [.. cluster.Members.Skip(1)]);
        await observer.RunsAsync("put", "a", "1");
        await cluster.ConvergedAsync();
        await odd.Program.PauseAsync();
        await Task.WhenAll(others.Select(static member => member.Program.KillAsync()));
        foreach (ClusterMember member in others)
        {
            Directory.Move(member.DataDirectory, member.DataDirectory + ".earlier");
            member.Launch(cluster.InitialCluster, "new");
        }

        await Task.WhenAll(others.Select(static member => member.Program.ServesAsync()));
        await odd.Program.ResumeAsync();
        await observer.SeesAsync("critical forked", "critical peer-forked");

        await Task.WhenAll(others.Select(static member => member.Program.KillAsync()));
        await Task.WhenAll(others.Select(static member => ReturnAsync(member, member.DataDirectory + ".earlier")));
        await observer.SeesOnlyAsync();
    });

    [LinuxFact]
    public Task Only_a_follower_has_an_archive() => Cluster.RunAsync(new(), [Current, Current], async cluster =>
    {
        Observer observer = Observer.Of(cluster);
        await cluster.MoveLeaderAsync(cluster.Members[0]);
        string archive = $"--backup-url=file://{Directory.CreateDirectory(cluster.Directory("archive")).FullName}";
        await Cluster.StopAsync(cluster.Members[1]);
        await cluster.Members[1].RestartAsync(archive);
        await cluster.MoveLeaderAsync(cluster.Members[0]);
        await observer.SeesOnlyAsync("warning archive-no-writer");
        await cluster.MoveLeaderAsync(cluster.Members[1]);
        await observer.SeesAsync("warning archive-obstacle");
        await Cluster.StopAsync(cluster.Members[0]);
        await cluster.Members[0].RestartAsync(archive);
        await observer.SeesOnlyAsync();
    });

    private static async Task ReturnAsync(ClusterMember member, string earlierData)
    {
        if (member.IsRunning)
            await member.Program.KillAsync();
        if (Directory.Exists(member.DataDirectory))
            Directory.Delete(member.DataDirectory, recursive: true);
        Directory.Move(earlierData, member.DataDirectory);
        await member.RestartAsync();
    }
}
