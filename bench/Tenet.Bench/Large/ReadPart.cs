using System.Security.Cryptography;
using Google.Protobuf;
using Tenet.Bench.Http2;
using Tenet.Bench.Kubernetes;
using Tenet.Bench.Large.Floors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Bench.Large;

/// <summary>Lists and a large get, from the database file of one member.</summary>
internal sealed class ReadPart(BenchOptions options, Turns turns, FloorTable table)
{
    private static readonly ByteString LargeKey = ByteString.CopyFromUtf8("/large");
    private static readonly ByteString LargeValue = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(1_000_000));

    private readonly StoredPods _pods = new(options, options.Scale.Quick ? 8_000 : 20_000);

    public Task RunAsync() => Wanted().Any() ? turns.RepeatAsync(_pods.StartAsync, FillAsync, MeasureAsync, MeasureFloorsAsync) : Task.CompletedTask;

    private static bool HasStreams(ServerProgram program) =>
        program.Name == ServerProgram.TenetName || Version.Parse(program.Server.VersionField("etcd Version").Split('-')[0]) >= new Version(3, 7);

    private static void Get(GrpcConnection connection, Action done) => connection.Call(new RangeRequest { Key = LargeKey }, response =>
    {
        const int KvsField = 2, ValueField = 5;
        if (!ProtoFields.Find(ProtoFields.Find(response, KvsField).Bytes, ValueField).Bytes.SequenceEqual(LargeValue.Span))
            throw new InvalidOperationException("a get has a wrong value");
        done();
    }, Requests.Range);

    private IEnumerable<Read> Wanted()
    {
        int listBytes = _pods.Listed * _pods.Shape.ValueBytes;
        string objects = $"{ResultTable.Show(_pods.Listed, "objects")} of 15 KB";
        Read[] all =
        [
            new("list", $"paged list of {objects}", _pods.List, listBytes, ObjectKind.PageSize * _pods.Shape.ValueBytes),
            new("stream", $"streamed list of {objects}", _pods.Stream, listBytes, listBytes),
            new("get", "get of 1 MB", Get, LargeValue.Length, LargeValue.Length),
        ];
        return all.Where(read => options.WantsScenario(read.Part));
    }

    /// <summary>The large value comes first, so that the objects push it out of the server's batches.</summary>
    private async Task FillAsync(TlsCluster cluster)
    {
        using OperatorCalls calls = new(cluster);
        await calls.CallAsync(Requests.Put, new PutRequest { Key = LargeKey, Value = LargeValue });
        await _pods.FillAsync(cluster);
        await _pods.CheckAsync(cluster, 0);
    }

    private async Task MeasureAsync(ServerProgram program, TlsCluster cluster)
    {
        foreach (Read read in Wanted().Where(read => read.Part != "stream" || HasStreams(program)))
            Note(program.Name, read, await CallSeries.MeasureAsync(cluster.Members[0], cluster.ClientFiles, read.Call, options.Scale.Measured / 8));
    }

    private async Task MeasureFloorsAsync()
    {
        foreach (Read read in Wanted())
            Note(FloorTable.Floor, read, await ReadFloor.MeasureAsync(read.Bytes, read.PageBytes));
    }

    private void Note(string column, Read read, CallCost cost)
    {
        table.Add(column, new($"{read.Name}: CPU time", "ms"), cost.CpuTime.TotalMilliseconds);
        table.Add(column, new($"{read.Name}: rate", "MB/s"), read.Bytes / cost.Time.TotalMicroseconds);
    }

    private sealed record Read(string Part, string Name, CheckedCall Call, int Bytes, int PageBytes);
}
