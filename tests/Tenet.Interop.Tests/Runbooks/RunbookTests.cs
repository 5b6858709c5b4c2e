using System.Diagnostics;
using System.Globalization;
using Tenet.Interop.Tests.Clusters;
using Tenet.Interop.Tests.Processes;
using Xunit.Abstractions;

namespace Tenet.Interop.Tests.Runbooks;

/// <summary>
/// The procedures of etcd's manual ("Disaster recovery" and "Runtime reconfiguration") and some accidents, with real processes and each product's own tools.
/// Tenet must recover from all of them. A time runs from the start, removal or kill that the step names.
/// </summary>
[Trait("Run", "Long")]
public sealed class RunbookTests(RunbookTable table, ITestOutputHelper output) : IClassFixture<RunbookTable>
{
    [InteropFact]
    public Task A_cluster_is_restored_with_a_new_token_and_twice_more_with_that_token() => CompareAsync(new("restore"), static async drill =>
    {
        async Task RestoreAsync(string step, SavedSnapshot snapshot)
        {
            await drill.WriteAsync($"undone by {step}");
            await drill.RestoreAsync(snapshot, "restored");
            await drill.SwapAsync(drill.Cluster.Members);
            drill.Start(drill.Cluster.Members);
            await drill.TimeAsync(step, drill.Cluster.Members);
            await drill.CheckAsync();
        }

        SavedSnapshot first = await drill.SaveAsync("first.db");
        await RestoreAsync("new token", first);
        await RestoreAsync("second time, same file", first);
        await drill.WriteAsync("between");
        await RestoreAsync("third time, file of the restored cluster", await drill.SaveAsync("second.db"));
    });

    /// <summary>The election timeout is that of k3s. The old leader still leads when both restored followers start.</summary>
    [InteropFact]
    public Task A_cluster_is_restored_member_by_member_with_its_usual_token() => CompareAsync(new("restore", ElectionSeconds: 5), static async drill =>
    {
        TimeSpan wayToNextMachine = TimeSpan.FromSeconds(2);
        SavedSnapshot snapshot = await drill.SaveAsync("good.db");
        await drill.WriteAsync("undone");
        await drill.RestoreAsync(snapshot, drill.Lineup.Settings.Token);
        foreach (ClusterMember follower in drill.Cluster.Members.Skip(1))
        {
            await drill.SwapAsync(follower);
            drill.Start(follower);
            await Task.Delay(wayToNextMachine);
        }

        await drill.SwapAsync(drill.Cluster.Members[0]);
        drill.Start(drill.Cluster.Members[0]);
        await drill.TimeAsync("same token, member by member", drill.Cluster.Members);
    });

    [InteropFact]
    public Task A_forced_cluster_grows_again_on_machines_with_leftover_files() => CompareAsync(new("forced cluster"), static async drill =>
    {
        ClusterMember survivor = drill.Cluster.Members[0];
        ClusterMember[] lost = [.. drill.Cluster.Members.Skip(1)];
        await drill.LoseDisksAsync(lost);
        drill.Start(lost);
        await Eventually.TrueAsync("both have noticed their loss", () => lost.All(static each => !each.IsRunning || File.Exists(Path.Combine(each.DataDirectory, "damaged.json"))));
        await drill.KillAsync(drill.Cluster.Members);

        survivor.Launch(drill.Cluster.InitialCluster, "new", "--force-new-cluster");
        Array.ForEach(lost, drill.Cluster.Forget);
        await drill.TimeAsync("first member", survivor);
        await drill.WriteAsync("forced");
        foreach ((ClusterMember member, string step) in lost.Zip(["second member", "third member"]))
        {
            await Tool.OutputAsync("rm", "-rf", Path.Combine(member.DataDirectory, "member"));
            await drill.AddAsync(member);
            await drill.TimeAsync(step, member);
        }

        // With etcd, the flag must not stay.
        await Cluster.StopAsync(survivor);
        drill.Start(survivor);
    });

    [InteropFact]
    public Task One_member_grows_to_three() => CompareAsync(new("grow", Members: 1), static async drill =>
    {
        ClusterMember second = drill.Cluster.NewMember(drill.Lineup.Server);
        await drill.AddAsync(second);
        await drill.TimeAsync("second member", drill.Cluster.Members);
        await drill.WriteAsync("two");

        ClusterMember third = drill.Cluster.NewMember(drill.Lineup.Server);
        await drill.AddAsync(third, "--learner");
        long began = Stopwatch.GetTimestamp();
        await third.Program.ServesAsync();
        await drill.CtlAsync(second, "member", "promote", $"{third.Id:x}");
        await drill.TimeAsync("third member, as a learner first", began, third);
    });

    [InteropFact]
    public Task Five_members_shrink_to_three() => CompareAsync(new("shrink", Members: 5), static async drill =>
    {
        foreach ((ClusterMember member, string step) in new[] { (drill.Cluster.Members[^1], "a follower"), (drill.Cluster.Members[0], "the leader") })
        {
            await drill.RemoveAsync(member);
            await drill.TimeAsync(step, drill.Cluster.Members);
            await member.Program.EndsAsync();
        }
    });

    [InteropFact]
    public Task Failed_members_are_replaced_on_a_new_machine_and_at_the_old_address() => CompareAsync(new("replace"), static async drill =>
    {
        async Task ReplaceAsync(string step, ClusterMember failed, ClusterMember successor)
        {
            await drill.LoseDisksAsync(failed);
            await drill.RemoveAsync(failed);
            await drill.WriteAsync(step);
            await drill.AddAsync(successor);
            await drill.TimeAsync(step, successor);
        }

        await ReplaceAsync("new machine", drill.Cluster.Members[2], drill.Cluster.NewMember(drill.Lineup.Server));
        await ReplaceAsync("same address", drill.Cluster.Members[1], drill.Cluster.Members[1]);
    });

    /// <summary>The leader has every write, and still leads when they return. Members of etcd panic then, and need an operator.</summary>
    [InteropFact]
    public Task Two_rolled_back_followers_get_their_writes_again() => CompareAsync(new("two rolled-back followers", ElectionSeconds: 3), static async drill =>
    {
        ClusterMember leader = drill.Cluster.Members[0];
        ClusterMember[] followers = [.. drill.Cluster.Members.Skip(1)];
        foreach (ClusterMember follower in followers)
            await Drill.CopyVolumeAsync(follower);
        await drill.WriteAsync("forgotten");
        await drill.SwapAsync(followers);
        drill.Start(followers);
        long began = Stopwatch.GetTimestamp();
        if (!drill.Lineup.Server.IsEtcd)
        {
            await drill.TimeAsync("by themselves", drill.Cluster.Members);
            return;
        }

        // Started together, the followers could elect one of themselves.
        await Task.WhenAll(followers.Select(static follower => follower.Program.EndsAsync()));
        await drill.KillAsync(drill.Cluster.Members);
        drill.Start(leader, followers[0]);
        await drill.TimeAsync("after a restart of all", began, leader);
        drill.Start(followers[1]);
    });

    /// <summary>Its flags still name only itself, as kubeadm leaves them. The first answer that it gives must have every write.</summary>
    [InteropFact]
    public Task The_first_member_is_rolled_back_to_when_it_was_alone() => CompareAsync(new("rolled back to one member", Members: 1, HasOlder: false), static async drill =>
    {
        ClusterMember first = drill.Cluster.Members[0];
        string alone = drill.Cluster.InitialCluster;
        await Drill.CopyVolumeAsync(first);
        for (int added = 0; added < 2; added++)
            await drill.AddAsync(drill.Cluster.NewMember(drill.Lineup.Server));
        await drill.WriteAsync("forgotten");
        await drill.SwapAsync(first);
        await drill.TimeAsync("the other two", [.. drill.Cluster.Running]);
        first.Launch(alone, "new");
        await drill.TimeAsync("the first member", first);
    });

    [InteropFact]
    public Task The_leader_is_killed_and_comes_back() => CompareAsync(new("kill -9"), static async drill =>
    {
        ClusterMember leader = await drill.Cluster.LeaderAsync();
        long began = Stopwatch.GetTimestamp();
        await drill.KillAsync(leader);
        await drill.TimeAsync("the leader", began, [.. drill.Cluster.Running]);
        drill.Start(leader);
    });

    private async Task CompareAsync(Runbook book, Func<Drill, Task> steps)
    {
        using Scratch scratch = new();
        using TestAuthority authority = new(scratch.Path);
        Lineup[] lineups = [Lineup.Etcd, Lineup.Plain, Lineup.Secured(authority), await Lineup.MixedAsync()];
        table.Columns = [.. lineups.Select(static lineup => lineup.Name)];
        lineups = book.HasOlder ? lineups : lineups[..^1];
        List<string?> failures = [];

        // The two whose times are compared each have the machine to themselves.
        foreach (Lineup[] together in new[] { lineups[..1], lineups[1..2], lineups[2..] })
            failures.AddRange(await Task.WhenAll(together.Select(lineup => Task.Run(() => FailureOfAsync(book, lineup, steps)))));

        // A failure of etcd shows in the table, and excuses nothing.
        output.WriteLine(failures[0] ?? "etcd recovers");
        Assert.True(failures.Skip(1).All(static failure => failure is null), string.Join('\n', failures.Skip(1)));
    }

    private async Task<string?> FailureOfAsync(Runbook book, Lineup lineup, Func<Drill, Task> steps)
    {
        void Note(string step, TimeSpan time) => table.Add($"{book.Name}: {step}", lineup.Name, string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds:F2} s"));
        ClusterSettings settings = lineup.Settings with { HeartbeatMilliseconds = 100 * book.ElectionSeconds, ElectionMilliseconds = 1000 * book.ElectionSeconds };
        try
        {
            await Cluster.RunAsync(settings, [lineup.First, .. Enumerable.Repeat(lineup.Server, book.Members - 1)], async cluster =>
            {
                Drill drill = new(cluster, lineup, Note);
                await cluster.MoveLeaderAsync(cluster.Members[0]);
                await drill.WriteAsync("before");
                await steps(drill);
                await drill.CheckAsync();
                await drill.WriteAsync("after");
                foreach (ClusterMember member in cluster.Members)
                    member.MayFail = member.Binary.IsEtcd;
            });
            return null;
        }
        catch (ClusterTestException failure)
        {
            table.Add(book.Name, lineup.Name, "FAILED");
            return $"{lineup.Name} fails: {failure.Message}{failure.InnerException!.StackTrace}";
        }
    }

    /// <summary>A runbook's name in the table, and the cluster with which it begins. It has no older member if that would be the one to heal.</summary>
    private sealed record Runbook(string Name, int Members = 3, int ElectionSeconds = 1, bool HasOlder = true);
}
