using Google.Protobuf;
using Tenet.Bench.Capacity;
using Tenet.Bench.Cluster;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Bench.Large;

/// <summary>A list of all keys without their values, among small values and among large ones.</summary>
internal sealed class KeysOnlyPart(BenchOptions options, FloorTable table)
{
    private const int Keys = 10_000;
    private const int Lists = 100;

    public async Task MeasureAsync(ServerProgram program)
    {
        string name = $"`keys_only` of {ResultTable.Show(Keys, "keys")}";
        TimeSpan small = await CostAsync(program, 100);
        TimeSpan large = await CostAsync(program, 15_000);
        table.Add(program.Name, new($"{name}: CPU time among values of 15 KB", "ms"), large.TotalMilliseconds);
        table.Add(program.Name, new($"{name}: ÷ that among values of 100 bytes", ""), large / small);
    }

    private static async Task ListAsync(MemberCalls calls)
    {
        RangeRequest all = new() { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0), KeysOnly = true };
        for (int list = 0; list < Lists; list++)
        {
            if (await calls.CallAsync(Requests.Range, all, RangeResponse.Parser, TimeSpan.FromMinutes(1)) is not { Kvs.Count: Keys })
                throw new InvalidOperationException("a list of keys is not whole");
        }
    }

    private async Task<TimeSpan> CostAsync(ServerProgram program, int valueBytes)
    {
        TimeSpan cost = default;
        await BenchServer.UseAsync(program, DataDirectory.Fresh(options.Directory, "large"), async (server, _) =>
        {
            using MemberCalls calls = new(server.Port);
            await new ObjectSet(Keys, valueBytes).StoreAsync(server.Port);
            await Turns.SettleAsync(server);
            TimeSpan before = server.ProcessorTime;
            await ListAsync(calls);
            cost = (server.ProcessorTime - before) / Lists;
        });
        return cost;
    }
}
