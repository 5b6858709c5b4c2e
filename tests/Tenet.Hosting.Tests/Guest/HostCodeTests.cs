using System.Buffers;
using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Text;
using System.Text.RegularExpressions;
using Tenet.Client;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Logging;

namespace Tenet.Hosting.Tests.Guest;

/// <summary>The host's code runs on threads of its own, and no failure of the member leaves the member.</summary>
public sealed partial class HostCodeTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_member_starts_serves_and_stops_beside_a_log_that_is_broken_from_the_beginning(bool throws)
    {
        BrokenLog log = new(throws);
        await using (TenetMember member = await TenetMember.StartAsync(TenetOptions.InMemory(), log).WaitAsync(Eventually.Limit))
        {
            await using TenetClient client = member.CreateClient();
            await client.Kv.CompactAsync((await client.Kv.PutAsync("key", "value")).Revision, physical: true);
            if (throws)
                log.Mended.Set();
        }

        log.Mended.Set();
        await log.Written.LineAsync("closed etcd server");
        Assert.Equal(throws, log.Written.Lines.Any(static line => line.Contains("log lines were lost", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_logger_that_throws_is_a_finding_and_its_lines_are_counted()
    {
        await using TenetMember member = await TenetMember.StartAsync(TenetOptions.InMemory(), new BrokenLog(throws: true));
        await using TenetClient client = member.CreateClient();
        await Eventually.TrueAsync("both are known", async _ =>
        {
            await client.Kv.CompactAsync((await client.Kv.PutAsync("key", "value")).Revision, physical: true);
            ArrayBufferWriter<byte> page = new();
            member.Metrics.WriteText(page);
            string text = Encoding.UTF8.GetString(page.WrittenSpan);
            string[] parts = ["{code=\"sink-failing\"} 2", "{code=\"sink-dropped\"} 2", "tenet_sink_dropped_total{sink=\"log\"} "];
            return parts.All(text.Contains) && !text.Contains("{sink=\"log\"} 0", StringComparison.Ordinal);
        });
    }

    [Fact]
    public async Task Listeners_hear_everything_on_their_own_threads_and_may_throw()
    {
        ConcurrentDictionary<string, string?> threads = [];
        using MeterListener meters = new();
        meters.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Meter.Tags?.Any(static tag => tag.Value is "heard") != true)
                return;
            threads["published"] = Thread.CurrentThread.Name;
            listener.EnableMeasurementEvents(instrument);
        };
        meters.SetMeasurementEventCallback<double>((_, _, _, _) => Hear("measured"));
        meters.MeasurementsCompleted = (_, _) => threads["completed"] = Thread.CurrentThread.Name;
        meters.Start();
        using Activity own = new Activity("request").Start();
        using ActivityListener activities = new()
        {
            ShouldListenTo = static source => source.Name is "Tenet.Rpc" or "Tenet.Member",
            Sample = (ref options) => options.Parent.TraceId == own.TraceId ? ActivitySamplingResult.AllData : ActivitySamplingResult.None,
            ActivityStopped = activity => Hear(activity.OperationName),
        };
        ActivitySource.AddActivityListener(activities);

        await using (TenetMember member = await TenetMember.StartAsync(TenetOptions.InMemory("heard")))
        {
            await using TenetClient client = member.CreateClient();
            await client.PutAsync("key", "value");
            Assert.Equal("value", await client.GetAsync("key"));
        }

        string[] expected = ["published", "measured", "completed", "etcdserverpb.KV/Put", "queue", "range", "send"];
        await Eventually.TrueAsync("all is heard", () => expected.All(threads.ContainsKey));
        Assert.Equal(["tenet meters", "tenet traces"], threads.Values.Distinct().Order());

        void Hear(string what)
        {
            threads[what] = Thread.CurrentThread.Name;
            throw new IOException("the exporter has failed");
        }
    }

    [Fact]
    public async Task A_loop_without_memory_completes_the_failure()
    {
        SimFileSystem disk = new();
        await using TenetMember member = await TenetMember.StartAsync(TenetOptions.OnDisk(disk, "one"));
        await using TenetClient client = member.CreateClient();
        disk.Faults = new NoMemory();
        _ = client.PutAsync("key", "value");
        Assert.Contains("out of memory", await member.Failure.WaitAsync(Eventually.Limit));
    }

    [Fact]
    public async Task The_memory_limit_sizes_the_member_and_is_refused_if_it_is_too_small()
    {
        TenetOptions options = TenetOptions.InMemory();
        Assert.Contains("MemoryLimit", (await Assert.ThrowsAsync<Server.MemberStartException>(() => TenetMember.StartAsync(options with { MemoryLimit = 512 }))).Message);
        await using TenetMember member = await TenetMember.StartAsync(options with { MemoryLimit = 512 << 20, Member = options.Member });
        await using TenetClient client = member.CreateClient();
        Assert.Equal(64 << 20, (await client.Maintenance.StatusAsync(options.Member.AdvertiseClientUrls[0])).DbSizeQuota);
    }

    [Fact]
    public void Every_thread_and_timer_of_a_member_is_started_by_the_guard()
    {
        string[] projects = ["Archive", "Bolt", "Foundation", "Hosting", "Json", "Peer", "Protocol", "Rpc", "Server", "State", "Transport", "Wal"];
        IEnumerable<string> files = projects.SelectMany(static name => Directory.EnumerateFiles(Path.Combine(SourceTree.Root, "src", $"Tenet.{name}"), "*.cs", SearchOption.AllDirectories));
        Assert.Equal(["Guard.cs"], files.Where(static file => Unguarded().IsMatch(File.ReadAllText(file))).Select(Path.GetFileName));
    }

    [GeneratedRegex(@"new (Thread|Timer)\(|\b(Thread|Timer) \w+ = new\(|\.CreateTimer\(|async void")]
    private static partial Regex Unguarded();

    private sealed class NoMemory : IDiskFaults
    {
        public void Before(in DiskEvent operation) => throw new InsufficientMemoryException();

        public void After(in DiskEvent operation) => Assert.Fail("no operation succeeds");
    }

    private sealed class BrokenLog(bool throws) : ILog
    {
        public ManualResetEventSlim Mended { get; } = new();

        public RecordingLog Written { get; } = new();

        public bool IsEnabled(LogLevel level) => Mended.Wait(throws ? 0 : Timeout.Infinite) ? true : throw new IOException("the log's disk is full");

        public void Write(LogLevel level, string? logger, string message, ReadOnlySpan<LogField> fields)
        {
            if (IsEnabled(level))
                Written.Write(level, logger, message, fields);
        }
    }
}
