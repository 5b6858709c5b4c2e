using System.Diagnostics;
using System.Globalization;
using dotnet_etcd;
using Grpc.Core;
using Tenet.Bench.Pages;
using Tenet.Client;

namespace Tenet.Bench;

/// <summary>
/// Tenet.Client beside dotnet-etcd, which runs on Grpc.Net.Client: puts and gets of one client with several callers, what they take of the
/// processors in this process, and what they allocate. The clients take turns, so that a busy minute meets both.
/// </summary>
internal sealed class ClientBench(BenchOptions options, ServerProgram program)
{
    private const int Turns = 4;
    private const string Theirs = "dotnet-etcd";
    private const string Ours = "Tenet.Client";

    private static readonly int[] Callers = [1, 16, 256];
    private static readonly string Value = new('v', Requests.ValueBytes);
    private readonly Scale _scale = options.Scale;
    private readonly ResultTable _table = new([Theirs, Ours]);

    public async Task<Report> RunAsync()
    {
        string data = DataDirectory.Fresh(options.Directory, "client");
        (BenchServer server, _) = await BenchServer.StartAsync(program, data);
        using (server)
        {
            string endpoint = string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{server.Port}");
            using EtcdClient theirs = new(endpoint, configureChannelOptions: static channel => channel.Credentials = ChannelCredentials.Insecure);
            await using TenetClient ours = new(endpoint);
            await using TenetClient inline = new(new TenetClientOptions { Endpoints = [endpoint], InlineContinuations = true });
            (string Name, string Client, Func<string, Task> Call)[] loads =
            [
                ("put", Theirs, key => theirs.PutAsync(key, Value)),
                ("put", Ours, key => ours.Kv.PutAsync(key, Value)),
                ("get", Theirs, key => theirs.GetAsync(key)),
                ("get", Ours, key => ours.Kv.GetAsync(key)),
                ("put, inline", Ours, key => inline.Kv.PutAsync(key, Value)),
                ("get, inline", Ours, key => inline.Kv.GetAsync(key)),
            ];
            foreach ((_, _, Func<string, Task> call) in loads)
                await RunAsync(call, Callers[^1], _scale.WarmUp);
            foreach (int callers in Callers)
            {
                for (int turn = 0; turn < Turns; turn++)
                {
                    foreach ((string name, string client, Func<string, Task> call) in loads)
                    {
                        Costs costs = await RunAsync(call, callers, _scale.Measured / Turns);
                        string row = string.Create(CultureInfo.InvariantCulture, $"{name}, {callers} {(callers == 1 ? "caller" : "callers")}");
                        _table.Add(client, $"{row}: calls", "/s", costs.Rate, 0, true);
                        _table.Add(client, $"{row}: calls per CPU second of the client", "/s", costs.ForEachSecond, callers > 1 ? 2 : 0, true);
                        _table.Add(client, $"{row}: allocated per call", "B", costs.Bytes, 1, false);
                    }
                }
            }

            await server.StopAsync();
        }

        Directory.Delete(data, recursive: true);
        return new Report(_table.Render(), _table.RowPerLoad());
    }

    private static async Task<Costs> RunAsync(Func<string, Task> call, int callers, TimeSpan time)
    {
        long calls = 0;
        long began = Stopwatch.GetTimestamp();
        TimeSpan processor = ProcessorClock.Read(Environment.ProcessId);
        long bytes = GC.GetTotalAllocatedBytes();
        await Task.WhenAll(Enumerable.Range(0, callers).Select(number => Task.Run(async () =>
        {
            string key = Requests.Key(number);
            long made = 0;
            for (; Stopwatch.GetElapsedTime(began) < time; made++)
                await call(key);
            Interlocked.Add(ref calls, made);
        })));
        return new Costs(
            calls / Stopwatch.GetElapsedTime(began).TotalSeconds,
            calls / (ProcessorClock.Read(Environment.ProcessId) - processor).TotalSeconds,
            (GC.GetTotalAllocatedBytes() - bytes) / (double)calls);
    }

    private readonly record struct Costs(double Rate, double ForEachSecond, double Bytes);
}
