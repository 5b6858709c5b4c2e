using System.Diagnostics;
using System.Globalization;
using Tenet.Bench.Cluster;
using Tenet.Bench.Overload;
using Tenet.Bench.Pages;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Bench.Capacity;

/// <summary>Tenet with millions of keys under a memory limit: it stores and updates them, restarts, and sends them to a follower that has fallen behind.</summary>
internal sealed class KeysBench(BenchOptions options, ServerProgram tenet)
{
    private const int FewKeys = 100_000;
    private const int PerSecond = 1_000;
    private const int PacedUpdates = 5 * PerSecond;
    private const int UnpacedUpdates = 50_000;

    /// <summary>More entries than a leader keeps for a slow follower.</summary>
    private const int MissedUpdates = 40_000;

    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(5);

    private readonly ObjectSet _objects = new(options.ManyKeys, Requests.ValueBytes);
    private readonly string _root = DataDirectory.Fresh(options.Directory, "keys");
    private readonly string _leaderUrl = Ports.NextUrl();
    private readonly string _followerUrl = Ports.NextUrl();
    private readonly List<string[]> _rows = [["", tenet.Name]];

    public async Task<Report> RunAsync()
    {
        using (BenchServer leader = Start("leader", _leaderUrl))
        {
            await StoreAsync(leader);
            if (options.WantsScenario("update"))
                await WatchMemoryAsync("updates and compactions", [leader], () => CompareUpdatesAsync(leader));
            if (options.WantsScenario("snapshot"))
                await JoinAsync(leader);
            await _objects.UpdateAsync(leader.Port, PacedUpdates);
            leader.Process.Kill();
        }

        if (options.WantsScenario("restart") || options.WantsScenario("snapshot"))
        {
            using BenchServer leader = Start("leader", _leaderUrl);
            await MeasureAsync("start after `kill -9`", [leader], leader.WaitHealthyAsync);
            if (options.WantsScenario("snapshot"))
                await SendSnapshotAgainAsync(leader);
        }

        Directory.Delete(_root, recursive: true);
        return Report.Of(_rows);
    }

    private static async Task<StatusResponse> AwaitAppliedAsync(BenchServer member, ulong index)
    {
        using MemberCalls calls = new(member.Port);
        long began = Stopwatch.GetTimestamp();
        while (!member.Process.HasExited && Stopwatch.GetElapsedTime(began) < MaxWait)
        {
            if (await calls.StatusAsync(MaxWait) is { } status && status.RaftAppliedIndex >= index)
                return status;
            await Task.Delay(50);
        }

        throw new InvalidOperationException($"a member has ended, or has not reached index {index} within {MaxWait}");
    }

    private static async Task CatchUpAsync(BenchServer follower, BenchServer leader)
    {
        StatusResponse ahead = await AwaitAppliedAsync(leader, 0);
        await AwaitAppliedAsync(follower, ahead.RaftIndex);
    }

    /// <summary>Fails unless the member with these metrics has received a snapshot.</summary>
    public static async Task RequireSnapshotAsync(string url)
    {
        using HttpClient http = new();
        string metrics = await http.GetStringAsync(new Uri($"{url}/metrics"));
        if (!metrics.Split('\n').Any(static line => line.StartsWith("etcd_network_snapshot_receive_success{", StringComparison.Ordinal) && line is not [.., ' ', '0']))
            throw new InvalidOperationException("the follower caught up without a snapshot; it must miss more updates");
    }

    /// <summary>The CPU time for an update in µs, with its share of the compaction that removes what it replaced.</summary>
    private static async Task<double> UpdateAsync(BenchServer member, ObjectSet objects, int updates, double perSecond)
    {
        using MemberCalls calls = new(member.Port);
        TimeSpan before = member.ProcessorTime;
        await objects.UpdateAsync(member.Port, updates, perSecond);
        await calls.CompactAsync();
        return (member.ProcessorTime - before).TotalMicroseconds / updates;
    }

    private async Task StoreAsync(BenchServer leader)
    {
        await leader.WaitHealthyAsync();
        Note("keys", $"{_objects.Count:#,0}");
        await MeasureAsync("storing them", [leader], () => _objects.StoreAsync(leader.Port));
        StatusResponse status = await AwaitAppliedAsync(leader, 0);
        Note("size of the database", $"{status.DbSize / 1e9:0.0#} GB");
    }

    private async Task CompareUpdatesAsync(BenchServer large)
    {
        ObjectSet few = new(FewKeys, Requests.ValueBytes);
        using BenchServer small = Start("small", Ports.NextUrl());
        await small.WaitHealthyAsync();
        await few.StoreAsync(small.Port);
        await UpdateAsync(small, few, PacedUpdates, double.PositiveInfinity);
        await TimeAsync("the first updates and their compaction", () => UpdateAsync(large, _objects, PacedUpdates, double.PositiveInfinity));

        await CompareAsync("at 1,000/s", () => Task.WhenAll(UpdateAsync(small, few, PacedUpdates, PerSecond), UpdateAsync(large, _objects, PacedUpdates, PerSecond)));
        await CompareAsync("without a fixed rate", async () =>
            [await UpdateAsync(small, few, UnpacedUpdates, double.PositiveInfinity), await UpdateAsync(large, _objects, UnpacedUpdates, double.PositiveInfinity)]);
        await _objects.CheckAsync(large.Port, versions: true);
    }

    /// <summary>A round returns the CPU times with few keys and with many.</summary>
    private async Task CompareAsync(string load, Func<Task<double[]>> round)
    {
        List<double[]> rounds = [];
        for (int i = 0; i < options.Scale.Repetitions; i++)
            rounds.Add(await round());
        double few = rounds.Average(static times => times[0]);
        double many = rounds.Average(static times => times[1]);
        Note($"CPU time for an update {load}, 100,000 keys → all (ratio)", $"{few:#,0.0} µs → {many:#,0.0} µs ({many / few:0.00})");
    }

    /// <summary>The follower is a learner, so the leader keeps its quorum without a third copy of the keys.</summary>
    private async Task JoinAsync(BenchServer leader)
    {
        using MemberCalls calls = new(leader.Port);
        MemberAddRequest request = new() { IsLearner = true, PeerURLs = { _followerUrl } };
        if (await calls.CallAsync("/etcdserverpb.Cluster/MemberAdd", request, MemberAddResponse.Parser, MaxWait) is null)
            throw new InvalidOperationException("the leader did not add a member");
        using BenchServer empty = Start("follower", _followerUrl, joins: true);
        await MeasureAsync("a new member gets them", [empty, leader], () => CatchUpAsync(empty, leader));
    }

    /// <summary>This follows the restart. Without that, the leader would keep its log for a while after the first snapshot.</summary>
    private async Task SendSnapshotAgainAsync(BenchServer leader)
    {
        await _objects.UpdateAsync(leader.Port, MissedUpdates);
        using BenchServer follower = Start("follower", _followerUrl, joins: true);
        await MeasureAsync("a follower starts with them and installs a snapshot", [follower, leader], () => CatchUpAsync(follower, leader));
        await RequireSnapshotAsync(BenchServer.Url(follower.Port));
    }

    /// <summary>Notes the time of the work and the peak memory of the largest member, and checks the answers of the first.</summary>
    private Task MeasureAsync(string step, BenchServer[] members, Func<Task> work) => WatchMemoryAsync(step, members, async () =>
    {
        await TimeAsync(step, work);
        await _objects.CheckAsync(members[0].Port, versions: true);
    });

    private async Task TimeAsync(string step, Func<Task> work)
    {
        long began = Stopwatch.GetTimestamp();
        await work();
        Note(step, $"{Stopwatch.GetElapsedTime(began).TotalSeconds:0.0} s");
    }

    private async Task WatchMemoryAsync(string step, BenchServer[] members, Func<Task> work)
    {
        MemberGuard guard = new(members, double.PositiveInfinity);
        try
        {
            await guard.RunBesideAsync(work());
        }
        finally
        {
            Note($"{step}, peak memory", $"{guard.PeakMebibytes:#,0} MiB");
        }
    }

    private BenchServer Start(string name, string url, bool joins = false)
    {
        MemberArguments member = new(Path.Combine(_root, name), Ports.NextUrl(), url) { Name = name, ClusterState = joins ? "existing" : "new" };
        member = joins ? member with { InitialCluster = $"leader={_leaderUrl},{name}={url}" } : member.Alone();
        return new BenchServer(tenet, member, "--memory-limit", $"{options.ManyKeysLimit}MiB", BenchServer.LargeQuota);
    }

    private void Note(string metric, FormattableString value)
    {
        string text = value.ToString(CultureInfo.InvariantCulture);
        Console.Error.WriteLine($"  {metric}: {text}");
        _rows.Add([metric, text]);
    }
}
