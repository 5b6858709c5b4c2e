using System.Diagnostics;
using Tenet.Bench.Http2;

namespace Tenet.Bench;

/// <summary>What one load showed.</summary>
/// <param name="Rate">Calls that ended in a second.</param>
/// <param name="ServerMicroseconds">Processor time of each server for each of those calls.</param>
/// <param name="DriverMicroseconds">The same of this process.</param>
internal sealed record LoadResult(double Rate, double[] ServerMicroseconds, double DriverMicroseconds);

/// <summary>16 connections with 32 calls in flight on each: the same load for everybody.</summary>
internal static class Load
{
    /// <summary>
    /// The first calls after a start that are measured by themselves: as many for each server, so that what they leave in memory compares
    /// too.
    /// </summary>
    private const int ColdCalls = 100_000;

    /// <summary>The label of the cold calls in the results.</summary>
    public const string First = "the first 100,000";

    private const int Connections = 16;
    private const int Streams = 32;

    /// <summary>Loads some servers for a time, the connections dealt out among them in turn.</summary>
    /// <param name="scale">How long.</param>
    /// <param name="targets">The servers that are called.</param>
    /// <param name="measured">The servers whose processor time is counted.</param>
    /// <param name="path">The method.</param>
    /// <param name="requests">Creates the requests of a connection from its number and a function that returns true when the load should stop.</param>
    public static async Task<LoadResult> RunAsync(
        Scale scale, IReadOnlyList<BenchServer> targets, IReadOnlyList<BenchServer> measured, string path, Func<int, Func<bool>, NextRequest> requests)
    {
        bool stop = false;
        UnaryConnection[] connections = await ConnectAsync(targets, path, number => requests(number, () => Volatile.Read(ref stop)));
        Task running = ConnectionLoop.RunAsync(connections);
        LoadResult result = await MeasureAsync(scale, running, measured, () => connections.Sum(connection => connection.Completed));
        Volatile.Write(ref stop, true);
        await running;
        Close(connections);
        return result;
    }

    /// <summary>The first calls to a server.</summary>
    public static async Task<LoadResult> RunColdAsync(
        BenchServer target, IReadOnlyList<BenchServer> measured, string path, Func<int, Func<bool>, NextRequest> requests, int count = ColdCalls)
    {
        Requests.Counter calls = new();
        UnaryConnection[] connections = await ConnectAsync([target], path, number => requests(number, () => calls.Take(1) >= count));
        Reading before = new(0, measured);
        await ConnectionLoop.RunAsync(connections);
        LoadResult result = new Reading(count, measured).Since(before);
        Close(connections);
        return result;
    }

    /// <summary>Measures a load that is under way, after its warm-up.</summary>
    /// <param name="scale">How long.</param>
    /// <param name="running">Ends early only if it fails.</param>
    /// <param name="measured">The servers whose processor time is counted.</param>
    /// <param name="count">What has been done so far.</param>
    public static async Task<LoadResult> MeasureAsync(Scale scale, Task running, IReadOnlyList<BenchServer> measured, Func<long> count)
    {
        await Task.WhenAny(running, Task.Delay(scale.WarmUp));
        Reading before = new(count(), measured);
        await Task.WhenAny(running, Task.Delay(scale.Measured));
        return new Reading(count(), measured).Since(before);
    }

    public static void Check(UnaryConnection connection)
    {
        if (connection.Failed > 0)
            throw new InvalidOperationException($"{connection.Failed} of {connection.Completed} calls failed");
    }

    private static async Task<UnaryConnection[]> ConnectAsync(IReadOnlyList<BenchServer> targets, string path, Func<int, NextRequest> requests)
    {
        UnaryConnection[] connections = [.. Enumerable.Range(0, Connections).Select(number => new UnaryConnection(path, Streams, requests(number), false))];
        for (int i = 0; i < connections.Length; i++)
            await connections[i].ConnectAsync(targets[i % targets.Count].Port);
        return connections;
    }

    private static void Close(UnaryConnection[] connections)
    {
        foreach (UnaryConnection connection in connections)
        {
            Check(connection);
            connection.Dispose();
        }
    }

    /// <summary>The elapsed and processor times at a given number of completed calls.</summary>
    private sealed class Reading(long calls, IReadOnlyList<BenchServer> servers)
    {
        private readonly long _at = Stopwatch.GetTimestamp();
        private readonly TimeSpan[] _servers = [.. servers.Select(server => server.ProcessorTime)];
        private readonly TimeSpan _driver = Environment.CpuUsage.TotalTime;

        private long Calls => calls;

        public LoadResult Since(Reading before)
        {
            double done = Calls - before.Calls;
            return new LoadResult(
                done / Stopwatch.GetElapsedTime(before._at, _at).TotalSeconds,
                [.. before._servers.Zip(_servers, (from, to) => (to - from).TotalMicroseconds / done)],
                (_driver - before._driver).TotalMicroseconds / done);
        }
    }
}
