using System.Diagnostics;
using Google.Protobuf;
using Tenet.Bench.Pages;
using Tenet.Client;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Bench.Cluster;

/// <summary>What a caller at a follower waits for: when the leader is killed, and when members are far apart. Also what a put with an ID costs.</summary>
internal sealed class FailoverBench(BenchOptions options, IReadOnlyList<ServerProgram> programs, ResultTable table)
{
    private const int WritersEach = 4;
    private const int TimedCalls = 101;
    private const int ClientCallers = 64;

    private static readonly TimeSpan OneWay = TimeSpan.FromMilliseconds(10);

    /// <summary>Longer than a member's own timeout.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(20);

    /// <summary>Long enough for every connection between members to be up.</summary>
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(2);

    private readonly Scale _scale = options.Scale;

    public async Task<Report> RunAsync()
    {
        for (int repetition = 0; repetition < _scale.Repetitions; repetition++)
        {
            foreach (ServerProgram program in programs)
            {
                if (options.WantsScenario("kill"))
                    await WithClusterAsync(program, null, KillAsync);
                if (options.WantsScenario("delay"))
                    await WithClusterAsync(program, OneWay, DelayAsync);
                if (options.WantsScenario("put"))
                    await WithClusterAsync(program, null, PutAsync);
            }
        }

        return table.ToReport();
    }

    private static async Task<double> MedianAsync(Func<Task<bool>> call)
    {
        List<double> times = [];
        while (times.Count < TimedCalls)
        {
            long began = Stopwatch.GetTimestamp();
            if (!await call())
                throw new InvalidOperationException("a call failed although all members ran");
            times.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
        }

        return times.Order().ElementAt(TimedCalls / 2);
    }

    private static async Task<(TimeSpan Slowest, int Failed)> WriteAsync(MemberCalls member, CancellationToken stop)
    {
        (TimeSpan slowest, int failed) = (TimeSpan.Zero, 0);
        while (!stop.IsCancellationRequested)
        {
            long began = Stopwatch.GetTimestamp();
            failed += await member.TryPutAsync("key", MaxWait) ? 0 : 1;
            slowest = TimeSpan.FromTicks(Math.Max(slowest.Ticks, Stopwatch.GetElapsedTime(began).Ticks));
        }

        return (slowest, failed);
    }

    private async Task WithClusterAsync(ServerProgram program, TimeSpan? delay, Func<string, BenchCluster, Task> measure)
    {
        string data = DataDirectory.Fresh(options.Directory, "failover");
        MemberArguments[] members = MemberArguments.Founders(3, data);
        DelayedLink[] links = delay is null ? [] : [.. members.Select(member => new DelayedLink(new Uri(member.PeerUrl).Port, delay.Value))];
        members = [.. members.Select((member, number) => member with { AdvertisedPeerUrl = links.ElementAtOrDefault(number)?.Url })];
        using (BenchCluster cluster = await BenchCluster.StartAsync(program, [.. members.Select(member => member.Among(members))], []))
            await measure(program.Name, cluster);
        Array.ForEach(links, static link => link.Dispose());
        Directory.Delete(data, recursive: true);
    }

    private async Task KillAsync(string server, BenchCluster cluster)
    {
        int kills = Math.Max(1, _scale.Rounds / _scale.Repetitions);
        List<(TimeSpan Slowest, int Failed)> writers = [];
        for (int kill = 0; kill < kills; kill++)
        {
            int leader = await cluster.WaitInSyncAsync();
            await Task.Delay(Rest);
            MemberCalls[] followers = [.. cluster.Calls.Where((_, number) => number != leader)];
            using CancellationTokenSource stop = new();
            Task<(TimeSpan Slowest, int Failed)[]> writing = Task.WhenAll(followers.SelectMany(follower => Enumerable.Range(0, WritersEach).Select(_ => WriteAsync(follower, stop.Token))));
            await Task.Delay(Rest / 4);
            await cluster.Members[leader].Process.KillAsync();
            stop.CancelAfter(Rest);
            writers.AddRange(await writing);
            cluster.Members[leader].Restart();
            await cluster.Members[leader].WaitHealthyAsync();
        }

        table.Add(server, $"{kills} kills of the leader: the slowest put at a follower", "ms", writers.Max(static writer => writer.Slowest).TotalMilliseconds, 0.1, false);
        table.Add(server, $"{kills} kills of the leader: failed puts", "", writers.Sum(static writer => writer.Failed), 0, false);
    }

    private async Task DelayAsync(string server, BenchCluster cluster)
    {
        await Task.Delay(Rest);
        int leader = await cluster.WaitInSyncAsync();
        RangeRequest get = new() { Key = ByteString.CopyFromUtf8("key") };
        foreach ((string role, int number, double wanted) in new[] { ("the leader", leader, 0), ("a follower", (leader + 1) % cluster.Calls.Count, 0.6) })
        {
            MemberCalls member = cluster.Calls[number];
            string trip = $"round trips of {2 * OneWay.TotalMilliseconds} ms";
            table.Add(server, $"{trip}: put at {role}", "ms", await MedianAsync(() => member.TryPutAsync("key", MaxWait)), 0, false);
            double read = await MedianAsync(async () => await member.CallAsync(Requests.Range, get, RangeResponse.Parser, MaxWait) is not null);
            table.Add(server, $"{trip}: linearizable get at {role}", "ms", read, wanted, false);
        }
    }

    private async Task PutAsync(string server, BenchCluster cluster)
    {
        await using TenetClient client = new([.. cluster.Members.Select(static member => BenchServer.Url(member.Port))]);
        using CancellationTokenSource stop = new();
        string value = new('v', Requests.ValueBytes);
        long puts = 0;
        Task running = Task.WhenAll(Enumerable.Range(0, ClientCallers).Select(async number =>
        {
            for (string key = Requests.Key(number); !stop.IsCancellationRequested; Interlocked.Increment(ref puts))
                await client.Kv.PutAsync(key, value);
        }));
        table.AddLoad(server, $"put of Tenet.Client, {ClientCallers} callers", await Load.MeasureAsync(_scale, running, cluster.Members, () => Interlocked.Read(ref puts)));
        await stop.CancelAsync();
        await running;
    }
}
