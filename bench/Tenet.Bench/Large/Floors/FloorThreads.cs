using System.Diagnostics;

namespace Tenet.Bench.Large.Floors;

/// <summary>Runs the client and the servers of a floor, each on its own thread. Only the servers' CPU time counts.</summary>
internal static class FloorThreads
{
    public static async Task<CallCost> RunAsync(int calls, Action client, params IEnumerable<Action> servers)
    {
        long began = Stopwatch.GetTimestamp();
        TimeSpan[] times = await Task.WhenAll(servers.Prepend(client).Select(TimeAsync));
        return new CallCost(times.Skip(1).Aggregate(static (sum, time) => sum + time) / calls, Stopwatch.GetElapsedTime(began) / calls);
    }

    private static Task<TimeSpan> TimeAsync(Action work) => Task.Factory.StartNew(() =>
    {
        TimeSpan before = ProcessorClock.ReadThisThread();
        work();
        return ProcessorClock.ReadThisThread() - before;
    }, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
