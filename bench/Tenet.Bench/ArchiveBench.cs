using System.Diagnostics;
using System.Globalization;
using Tenet.Bench.Cluster;
using Tenet.Bench.Pages;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Bench;

/// <summary>
/// Two clusters with many keys take puts at an even pace, one of them with an encrypted archive, which makes its daily copy and proof meanwhile. Its members
/// are killed and their disks deleted; then its data is restored from the archive, and for comparison from a snapshot file by etcdutl.
/// </summary>
internal sealed class ArchiveBench(BenchOptions options, ServerProgram tenet, ServerProgram etcd)
{
    private const string Without = "without archive";
    private const string With = "with archive";
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(10);

    private readonly ResultTable _table = new([Without, With]);

    private int PutsPerSecond => options.Rate;

    public async Task<Report> RunAsync()
    {
        string archive = DataDirectory.Fresh(options.Directory, "archive");
        Directory.CreateDirectory(archive);
        string snapshot = Path.Combine(options.Directory, "archive.snapshot");
        string keys = Path.Combine(options.Directory, "archive.keys");
        await File.WriteAllTextAsync(keys, Convert.ToBase64String(new byte[32]));
        string[] flags = ["--backup-url", $"file://{archive}", "--backup-key-file", keys];
        await MeasureAsync(Without, archive, [], static _ => Task.CompletedTask);
        long written = 0;
        await MeasureAsync(With, archive, flags, async leader =>
        {
            etcd.Client.Output("snapshot", "save", snapshot, "--endpoints", BenchServer.Url(leader.Port));
            using MemberCalls calls = new(leader.Port);
            written = (await calls.StatusAsync(MaxWait))!.Header.Revision;
        });

        long restored = Restore(With, "restored from the archive in", tenet.Utility, ["backup", "restore", .. flags, "--bump-revision=0", "--initial-cluster-token", "restored"]);
        Restore(Without, "restored from a snapshot file by etcdutl in", etcd.Utility, ["snapshot", "restore", snapshot]);
        _table.Add(With, "writes lost, in seconds of writing", "s", (written - restored) / (double)PutsPerSecond, 0, moreIsBetter: false);
        _table.Add(Without, "size of the snapshot file", "MB", new FileInfo(snapshot).Length / 1e6, 0, moreIsBetter: false);
        _table.Add(With, "size of the archive", "MB", new DirectoryInfo(archive).EnumerateFiles("*", SearchOption.AllDirectories).Sum(static file => file.Length) / 1e6, 0, moreIsBetter: false);
        Directory.Delete(archive, recursive: true);
        File.Delete(snapshot);
        File.Delete(keys);
        return _table.ToReport();
    }

    private async Task MeasureAsync(string name, string archive, string[] flags, Func<BenchServer, Task> end)
    {
        string data = DataDirectory.Fresh(options.Directory, "archived");
        using (BenchCluster cluster = await BenchCluster.StartAsync(tenet, data, ["--quota-backend-bytes", "8589934592", .. flags]))
        {
            BenchServer server = cluster.Members[await cluster.WaitInSyncAsync()];
            await Scenarios.FillAsync(server.Port, options.Scale.LargeKeys);

            // A member refuses to make a copy until it has begun to write the archive. Its first copy and proof must not fall into the measured time.
            if (name == With)
                await WaitForProofAsync(archive);
            using PacedPuts puts = new(server.Port, PutsPerSecond, options.Scale.Keys);
            await Task.Delay(options.Scale.Rest);
            TimeSpan before = server.ProcessorTime;
            TimeSpan[] taken = await puts.DuringAsync(() => Task.WhenAll(FollowAsync(server, archive), name == With ? CopyAndProveAsync(server, archive) : Task.CompletedTask));
            string what = string.Create(CultureInfo.InvariantCulture, $"{options.Scale.LargeKeys:#,0} keys, {PutsPerSecond:#,0} puts/s");
            _table.Add(name, $"{what}: median", "ms", taken[taken.Length / 2].TotalMilliseconds, 0, moreIsBetter: false);
            _table.Add(name, $"{what}: p99", "ms", taken[(int)(taken.Length * 0.99)].TotalMilliseconds, 1.1, moreIsBetter: false);
            _table.Add(name, $"{what}: CPU time of each on the leader", "µs", (server.ProcessorTime - before).TotalMicroseconds / taken.Length, 0, moreIsBetter: false);
            await end(server);
            foreach (BenchServer member in cluster.Members)
                member.Process.Kill();
            await puts.StopAsync();
        }

        Directory.Delete(data, recursive: true);
    }

    /// <summary>Has the leader do its daily work now. A proof is due when the archive has no record of one.</summary>
    private async Task CopyAndProveAsync(BenchServer leader, string archive)
    {
        using MemberCalls calls = new(leader.Port);
        long began = Stopwatch.GetTimestamp();
        foreach (string proof in Proofs(archive))
            File.Delete(proof);

        // These messages are like those of the call: one is empty, and the other begins with a header.
        _ = await calls.CallAsync("/tenetpb.Backup/Copy", new DefragmentRequest(), DefragmentResponse.Parser, MaxWait) ?? throw new InvalidOperationException("the leader has made no copy");
        await WaitForProofAsync(archive);
        TimeSpan taken = Stopwatch.GetElapsedTime(began);
        _table.Add(With, "a copy and a restore test take", "s", taken.TotalSeconds, 0, moreIsBetter: false);
    }

    private static async Task WaitForProofAsync(string archive)
    {
        long began = Stopwatch.GetTimestamp();
        while (Proofs(archive).Length == 0)
            await Task.Delay(Stopwatch.GetElapsedTime(began) < MaxWait ? 100 : throw new InvalidOperationException("the leader has made no proof"));
    }

    private static string[] Proofs(string archive) => [.. Directory.EnumerateDirectories(archive, "proof", SearchOption.AllDirectories).SelectMany(static each => Directory.GetFiles(each, "*Z"))];

    /// <summary>Notes how many writes the archive lacks at the worst moment. It also runs without an archive, so that both clusters have the same load.</summary>
    private async Task FollowAsync(BenchServer leader, string archive)
    {
        using MemberCalls calls = new(leader.Port);
        long mostMissing = 0;
        long filled = (await calls.StatusAsync(MaxWait))!.Header.Revision;
        for (long began = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(began) < options.Scale.Measured; await Task.Delay(100))
        {
            // The name of a complete object ends with ".r<revision>.<time>Z".
            long archived = Directory.EnumerateFiles(archive, "*Z", SearchOption.AllDirectories)
                .Max(static path => (long?)long.Parse(path.Split('.')[^3].AsSpan(1), CultureInfo.InvariantCulture)) ?? 0;
            long written = (await calls.StatusAsync(MaxWait))!.Header.Revision;
            if (archived > 0)
                mostMissing = Math.Max(mostMissing, written - Math.Max(archived, filled));
        }

        if (mostMissing > 0)
            _table.Add(With, "most that the archive ever lacked, in seconds of writing", "s", mostMissing / (double)PutsPerSecond, 0, moreIsBetter: false);
    }

    /// <returns>The restored revision, if the program says it.</returns>
    private long Restore(string name, string what, Executable program, string[] arguments)
    {
        string data = Path.Combine(options.Directory, "restored");
        long began = Stopwatch.GetTimestamp();
        string output = program.Output([.. arguments, "--data-dir", data]);
        _table.Add(name, what, "s", Stopwatch.GetElapsedTime(began).TotalSeconds, 0, moreIsBetter: false);
        Directory.Delete(data, recursive: true);
        string? line = output.Split('\n').FirstOrDefault(static line => line.StartsWith("restored revision ", StringComparison.Ordinal));
        return line is null ? 0 : long.Parse(line.Split(' ')[2], CultureInfo.InvariantCulture);
    }
}
