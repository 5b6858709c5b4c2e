using System.Diagnostics;
using System.Security.Cryptography;
using Tenet.Bench.Capacity;
using Tenet.Bench.Kubernetes;
using Tenet.Bench.Large.Floors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Bench.Large;

/// <summary>The whole database goes into a snapshot file, and to a new member. Both times include the start of the program that receives it.</summary>
internal sealed class TransferPart(BenchOptions options, Turns turns, FloorTable table)
{
    private readonly StoredPods _pods = new(options, options.Size("objects", 60_000, quick: 20_000));

    private bool WantsSnapshot => options.WantsScenario("snapshot");

    private bool WantsJoin => options.NamesScenario("join");

    private string Snapshot => $"`snapshot save` of {ResultTable.Show(_pods.Shape.Objects, "objects")}";

    private string Join => $"a new member gets {ResultTable.Show(_pods.Shape.Objects, "objects")}";

    public Task RunAsync() => WantsSnapshot || WantsJoin ? turns.RepeatAsync(_pods.StartAsync, _pods.FillAsync, MeasureAsync, MeasureFloorsAsync) : Task.CompletedTask;

    /// <returns>The bytes before the digest.</returns>
    private static long CheckDigest(string path)
    {
        using FileStream file = File.Open(path, FileMode.Open);
        byte[] digest = new byte[SHA256.HashSizeInBytes];
        long bytes = file.Seek(-digest.Length, SeekOrigin.End);
        file.ReadExactly(digest);
        file.SetLength(bytes);
        file.Position = 0;
        return SHA256.HashData(file).AsSpan().SequenceEqual(digest) ? bytes : throw new InvalidOperationException($"{path} has a wrong digest");
    }

    private async Task MeasureAsync(ServerProgram program, TlsCluster cluster)
    {
        if (WantsSnapshot && program.Client.Exists)
            Save(program, cluster);
        if (WantsJoin)
            await JoinAsync(program, cluster);
    }

    private void Save(ServerProgram program, TlsCluster cluster)
    {
        string path = Path.Combine(options.Directory, "large.db");
        (string ca, string cert, string key) = cluster.ClientFiles;
        (TimeSpan before, long began) = (cluster.Members[0].ProcessorTime, Stopwatch.GetTimestamp());
        program.Client.Output("snapshot", "save", path, "--endpoints", cluster.ClientUrls[0], "--cacert", ca, "--cert", cert, "--key", key);
        CallCost cost = new(cluster.Members[0].ProcessorTime - before, Stopwatch.GetElapsedTime(began));
        Note(program.Name, Snapshot, cost, CheckDigest(path));
        File.Delete(path);
    }

    /// <summary>The new member is a learner, so the leader can remove it again by itself.</summary>
    private async Task JoinAsync(ServerProgram program, TlsCluster cluster)
    {
        using OperatorCalls calls = new(cluster);
        string url = Ports.NextUrl("https");
        byte[] added = await calls.CallAsync("/etcdserverpb.Cluster/MemberAdd", new MemberAddRequest { IsLearner = true, PeerURLs = { url } });
        StatusResponse leader = await calls.StatusAsync();
        (TimeSpan before, long began) = (cluster.Members[0].ProcessorTime, Stopwatch.GetTimestamp());
        cluster.Join(program, url);
        await StoredPods.AwaitAppliedAsync(cluster, 1, leader.RaftIndex);
        Note(program.Name, Join, new(cluster.Members[0].ProcessorTime - before, Stopwatch.GetElapsedTime(began)), leader.DbSize);

        await KeysBench.RequireSnapshotAsync(cluster.MetricsUrls[1]);
        await _pods.CheckAsync(cluster, 1);
        cluster.DropJoined();
        await calls.CallAsync("/etcdserverpb.Cluster/MemberRemove", new MemberRemoveRequest { ID = MemberAddResponse.Parser.ParseFrom(added).Member.ID });
    }

    private async Task MeasureFloorsAsync()
    {
        long bytes = (long)_pods.Shape.Objects * _pods.Shape.ValueBytes;
        if (WantsSnapshot)
            Note(FloorTable.Floor, Snapshot, await TransferFloor.MeasureAsync(bytes, hasDigest: true, options.Directory), bytes);
        if (WantsJoin)
            Note(FloorTable.Floor, Join, await TransferFloor.MeasureAsync(bytes, hasDigest: false, options.Directory), bytes);
    }

    private void Note(string column, string transfer, CallCost cost, long bytes)
    {
        table.Add(column, new($"{transfer}: time", "s"), cost.Time.TotalSeconds);
        table.Add(column, new($"{transfer}: rate", "MB/s"), bytes / cost.Time.TotalMicroseconds);
        table.Add(column, new($"{transfer}: the sender's CPU time", "ms/MB"), cost.CpuTime.TotalNanoseconds / bytes);
    }
}
