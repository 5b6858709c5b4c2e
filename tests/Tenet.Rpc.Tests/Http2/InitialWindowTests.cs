using Tenet.Protocol.Accounting;
using Tenet.Rpc.Tests.Support;
using Tenet.TestSupport.Http2;

namespace Tenet.Rpc.Tests.Http2;

/// <summary>A new initial window holds for all streams, although the server does not walk over them.</summary>
public sealed class InitialWindowTests
{
    private const uint Streams = 300;

    private static IEnumerable<uint> Ids => Enumerable.Range(0, (int)Streams).Select(static i => 2 * (uint)i + 1);

    [Fact]
    public async Task Each_stream_gets_exactly_its_window_while_the_initial_one_shrinks_and_grows()
    {
        await using TestServer server = await TestServer.StartAsync(RuleTests.Methods);
        using Http2Caller caller = OpenWaitingCalls(server);
        caller.GrowWindow(0, 100_000_000);
        Dictionary<uint, int> added = Ids.ToDictionary(static id => id, static _ => 0);
        Dictionary<uint, int> due = new(added);
        Random random = new(1);
        for (int round = 2; round < 40; round++)
        {
            int initial = random.Next(40 * round);
            caller.Settings((Setting.InitialWindowSize, (uint)initial));
            caller.ReadUntil(() => caller.SettingsAcknowledged == round);
            foreach (uint id in Ids.Where(id => due.ContainsKey(id) && random.Next(10) == 0))
            {
                int more = random.Next(1, 500);
                added[id] += more;
                caller.GrowWindow(id, (uint)more);
            }

            foreach (uint id in due.Keys.ToList())
                due[id] = Math.Max(due[id], initial + added[id]);
            caller.ReadUntil(() => due.All(pair => caller[pair.Key].DataBytes >= pair.Value));
            Assert.All(due, pair => Assert.Equal(pair.Value, caller[pair.Key].DataBytes));
            uint cancelled = due.Keys.ElementAt(random.Next(due.Count));
            caller.Cancel(cancelled);
            due.Remove(cancelled);
        }

        caller.Settings((Setting.InitialWindowSize, 200_000));
        Assert.All(due.Keys, id => Assert.Equal("answered", caller.ReadToEnd(id).ToString()));
        Assert.Empty(server.Log.Lines);
    }

    /// <summary>A stream reads the clock when it finds its window closed, so the reads count the streams that are visited.</summary>
    [Fact]
    public async Task Settings_that_open_and_close_all_waiting_streams_visit_only_those_that_send()
    {
        const int Rounds = 50;
        CountingClock clock = new();
        UsageLedger usage = new(1L << 30, TimeSpan.FromMinutes(1), new RecordingLog(), scheduler: new Scheduler(clock));
        await using TestServer server = await TestServer.StartAsync(options => options with { Usage = usage }, RuleTests.Methods);
        using Http2Caller caller = OpenWaitingCalls(server);
        caller.GrowWindow(1, Http2Caller.DefaultWindow);
        caller.ReadUntil(() => caller[1].DataBytes == Http2Caller.DefaultWindow);
        int before = clock.Reads;
        for (int round = 1; round <= Rounds; round++)
        {
            int sent = Sent();
            caller.Settings((Setting.InitialWindowSize, 1000));
            caller.GrowWindow(0, 1);
            caller.ReadUntil(() => Sent() > sent);
            caller.Settings((Setting.InitialWindowSize, 0));
            caller.ReadUntil(() => caller.SettingsAcknowledged == 1 + 2 * round);
        }

        Assert.InRange(clock.Reads - before, 0, Rounds * (int)Streams / 10);

        int Sent() => caller.Calls.Values.Sum(static call => call.DataBytes);
    }

    private static Http2Caller OpenWaitingCalls(TestServer server)
    {
        Http2Caller caller = Http2Caller.Open(server.Uri, (Setting.InitialWindowSize, 0));
        caller.Refills = false;
        caller.ReadUntil(() => caller.SettingsAcknowledged == 1);
        foreach (uint id in Ids)
        {
            caller.Headers(id, HeaderBlock.Call());
            caller.Data(id, Http2Caller.LargeRange);
        }

        caller.ReadUntil(() => Ids.All(id => caller[id].HasHeaders));
        return caller;
    }

    private sealed class CountingClock : TimeProvider
    {
        private int _reads;

        public int Reads => Volatile.Read(ref _reads);

        public override long GetTimestamp()
        {
            Interlocked.Increment(ref _reads);
            return base.GetTimestamp();
        }
    }
}
