using System.Diagnostics;
using System.Globalization;
using Google.Protobuf;
using Tenet.Bench.Capacity;
using Tenet.Bench.Cluster;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Bench.Large;

/// <summary>A compaction of keys that were stored in random order and deleted in one call.</summary>
internal sealed class DeletionPart(BenchOptions options, FloorTable table)
{
    private const int ValueBytes = 500;
    private const string Removed = "etcd_debugging_mvcc_db_compaction_keys_total ";

    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(2);

    private readonly int _keys = options.Size("keys", 500_000, quick: 50_000);

    public Task MeasureAsync(ServerProgram program) => BenchServer.UseAsync(program, DataDirectory.Fresh(options.Directory, "large"), async (server, _) =>
    {
        using MemberCalls calls = new(server.Port);
        await new ObjectSet(_keys, ValueBytes).StoreAsync(server.Port);
        await DeleteAsync(calls);
        await Turns.SettleAsync(server);

        (TimeSpan before, long began) = (server.ProcessorTime, Stopwatch.GetTimestamp());
        await calls.CompactAsync();
        TimeSpan took = Stopwatch.GetElapsedTime(began);
        await Turns.SettleAsync(server);
        string name = $"compaction of {ResultTable.Show(_keys, "deleted keys")}";
        table.Add(program.Name, new($"{name}: CPU time", "s"), (server.ProcessorTime - before).TotalSeconds);
        table.Add(program.Name, new($"{name}: time", "s"), took.TotalSeconds);
        await CheckAsync(server);
    });

    /// <summary>The deletion may time out and still be applied. A put follows it, because a compaction keeps the tombstones of its own revision.</summary>
    private static async Task DeleteAsync(MemberCalls calls)
    {
        DeleteRangeRequest all = new() { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) };
        await calls.CallAsync("/etcdserverpb.KV/DeleteRange", all, DeleteRangeResponse.Parser, MaxWait);
        if (!await calls.TryPutAsync("last", MaxWait))
            throw new InvalidOperationException("the member refused a put after the deletion");
    }

    private async Task CheckAsync(BenchServer server)
    {
        using HttpClient http = new();
        string[] metrics = (await http.GetStringAsync(new Uri($"{BenchServer.Url(server.Port)}/metrics"))).Split('\n');
        double removed = double.Parse(metrics.First(static line => line.StartsWith(Removed, StringComparison.Ordinal)).AsSpan(Removed.Length), CultureInfo.InvariantCulture);
        if (removed != 2 * _keys)
            throw new InvalidOperationException($"the compaction removed {removed} records instead of {2 * _keys}");
    }
}
