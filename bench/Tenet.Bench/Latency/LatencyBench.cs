using System.Diagnostics;
using Google.Protobuf;
using Tenet.Bench.Cluster;
using Tenet.Bench.Http2;
using Tenet.Bench.Pages;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Bench.Latency;

/// <summary>What a caller waits for in a cluster that is not under load, on disks like a cloud's. Each member has a volume of its own.</summary>
internal sealed class LatencyBench(BenchOptions options, IReadOnlyList<ServerProgram> programs, ResultTable table)
{
    public const int CallsPerSecond = 200;

    private const int Keys = 1_000;

    /// <summary>Calls do not wait for earlier ones, so a server that stands still is charged for each.</summary>
    private const int CallsInFlight = 100;

    private static readonly TimeSpan OneWay = TimeSpan.FromMilliseconds(0.5);
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(1);

    private readonly Scale _scale = options.Scale;
    private readonly int[] _sizes = [.. ((int[])[2_000, 15_000]).Where(options.WantsValueBytes)];

    public async Task<Report> RunAsync()
    {
        if (!CloudVolume.IsAvailable)
            throw new InvalidOperationException("this benchmark needs root, loop devices and FUSE");
        (string System, int Members)[] setups =
        [
            .. from system in (string[])["ext4", "xfs"]
               from members in (int[])[1, 3]
               where options.WantsScenario(system) && options.WantsMembers(members)
               select (system, members),
        ];
        for (int repetition = 0; repetition < _scale.Repetitions; repetition++)
        {
            foreach ((string system, int members) in setups)
            {
                // The floors come with the first turn, which is Tenet's.
                foreach (ServerProgram program in programs.Reverse())
                    await MeasureAsync(program, system, members);
            }
        }

        return new Report(table.Render(), table.RowPerLoad());
    }

    private static PutRequest PutOf(int bytes) =>
        new() { Key = ByteString.CopyFromUtf8(Requests.Key(0)), Value = ByteString.CopyFrom(new Random(7).GetItems("0123456789abcdef"u8, bytes)) };

    private static async Task<double[]> CallAsync(int port, string method, IMessage request, TimeSpan time)
    {
        long began = Stopwatch.GetTimestamp();
        long sent = 0;
        TimeSpan UntilNext() => TimeSpan.FromSeconds((double)sent / CallsPerSecond) - Stopwatch.GetElapsedTime(began);
        NextRequest random = Requests.RandomKeys(request, seed: 7, Keys, () => sent >= time.TotalSeconds * CallsPerSecond);
        int Next(Span<byte> buffer)
        {
            if (UntilNext() > TimeSpan.Zero)
                return -1;
            sent++;
            return random(buffer);
        }

        using UnaryConnection connection = new(method, CallsInFlight, Next, measureLatency: true);
        await connection.ConnectAsync(port);
        began = Stopwatch.GetTimestamp();
        await ConnectionLoop.RunAsync([connection], () =>
        {
            connection.Turn(readable: false);
            return UntilNext() is { Ticks: > 0 } wait ? wait : TimeSpan.FromMilliseconds(1);
        });
        Load.Check(connection);
        return [.. connection.Latencies.Select(static took => took.TotalMilliseconds).Order()];
    }

    private async Task MeasureAsync(ServerProgram program, string system, int count)
    {
        string folder = DataDirectory.Fresh(options.Directory, "latency");
        MemberArguments[] members = MemberArguments.Founders(count, folder);
        List<IDisposable> parts = [];
        try
        {
            foreach (MemberArguments member in members)
                parts.Add(new CloudVolume(member.DataDirectory, system));
            CloudVolume[] volumes = [.. parts.OfType<CloudVolume>()];
            DelayedLink[] links = [.. members.Select(static member => new DelayedLink(new Uri(member.PeerUrl).Port, OneWay))];
            parts.AddRange(links);
            members = [.. members.Select((member, number) => member with { DataDirectory = $"{member.DataDirectory}/data", AdvertisedPeerUrl = links[number].Url })];
            Floors?[] floors = [.. _sizes.Select(bytes => program == programs[^1] ? Floors.Measure(volumes[0], bytes) : null)];
            using BenchCluster cluster = await BenchCluster.StartAsync(program, [.. members.Select(member => member.Among(members))], []);
            await FillAsync(cluster.Members[await cluster.WaitInSyncAsync()].Port);
            foreach ((int bytes, Floors? floor) in _sizes.Zip(floors))
                await MeasureAsync(new Setup(program.Name, $"{system}, {bytes / 1000} KB", PutOf(bytes), cluster, volumes, floor));
        }
        finally
        {
            parts.ForEach(static part => part.Dispose());
        }

        Directory.Delete(folder, recursive: true);
    }

    private async Task MeasureAsync(Setup setup)
    {
        int leader = await setup.Cluster.WaitInSyncAsync();
        int count = setup.Cluster.Members.Count;
        await CallAsync(setup.Cluster.Members[leader].Port, Requests.Put, setup.Put, WarmUp);

        // A follower forwards a write to the leader, and then learns that it is committed. Its read asks the leader once.
        (string Place, int Number, int WriteTrips, int ReadTrips)[] places = count == 1 ? [("one member", 0, 0, 0)] : [("the leader", leader, 1, 1), ("a follower", (leader + 1) % count, 2, 1)];
        foreach ((string place, int number, int writeTrips, int readTrips) in places)
        {
            string name = $"{setup.Name}, {place}";
            int port = setup.Cluster.Members[number].Port;
            (long bytes, TimeSpan cpuTime) = (setup.WrittenBytes, setup.CpuTime);
            double[] puts = await CallAsync(port, Requests.Put, setup.Put, _scale.Measured);
            Note(setup.Server, $"{name}: put", puts, setup.Floors?.Put(writeTrips));
            table.Add(setup.Server, $"{name}: bytes to each disk", "KB", (setup.WrittenBytes - bytes) / 1e3 / puts.Length / count, 0, false);
            table.Add(setup.Server, $"{name}: CPU time", "µs", (setup.CpuTime - cpuTime).TotalMicroseconds / puts.Length, 0, false);
            double[] gets = await CallAsync(port, Requests.Range, new RangeRequest { Key = setup.Put.Key }, _scale.Measured / 4);
            Note(setup.Server, $"{name}: get", gets, setup.Floors?.Get(readTrips));
        }
    }

    /// <summary>Stores every key, and more than a segment of the log. A member spends nearly all its life after its first one.</summary>
    private static async Task FillAsync(int port)
    {
        const long Bytes = 65_000_000;
        const double BytesPerSecond = 6e6;
        PutRequest put = PutOf(15_000);
        long began = Stopwatch.GetTimestamp();
        long sent = 0;
        NextRequest random = Requests.RandomKeys(put, seed: 1, Keys, () => sent >= Bytes);
        int Next(Span<byte> buffer)
        {
            if (sent > Stopwatch.GetElapsedTime(began).TotalSeconds * BytesPerSecond)
                return -1;
            sent += put.Value.Length;
            return random(buffer);
        }

        using UnaryConnection connection = new(Requests.Put, CallsInFlight, Next, measureLatency: false);
        await connection.ConnectAsync(port);
        await ConnectionLoop.RunAsync([connection]);
        Load.Check(connection);
    }

    private void Note(string server, string calls, double[] times, double? floor)
    {
        table.Add(server, $"{calls}, median", "ms", times[times.Length / 2], 0, false);
        if (floor is not null)
            table.Add(server, $"{calls}, floor", "ms", floor.Value, 0, false);
        table.Add(server, $"{calls}, 99th percentile", "ms", times[(int)(0.99 * (times.Length - 1))], 0, false);
    }

    /// <summary>A synced write, and the round trips of a client and between members.</summary>
    private sealed record Floors(double Sync, double Client, double Peer)
    {
        public static Floors Measure(CloudVolume volume, int bytes) => new(Floor.SyncedWrite(volume.Folder, bytes), Floor.RoundTrip(null, bytes), Floor.RoundTrip(OneWay, bytes));

        public double Get(int trips) => Client + trips * Peer;

        public double Put(int trips) => Get(trips) + Sync;
    }

    private sealed record Setup(string Server, string Name, PutRequest Put, BenchCluster Cluster, CloudVolume[] Volumes, Floors? Floors)
    {
        public long WrittenBytes => Volumes.Sum(static volume => volume.WrittenBytes);

        public TimeSpan CpuTime => TimeSpan.FromTicks(Cluster.Members.Sum(static member => member.ProcessorTime.Ticks));
    }
}
