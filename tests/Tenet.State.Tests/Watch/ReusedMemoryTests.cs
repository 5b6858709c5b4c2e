using Tenet.Protocol.Mvccpb;
using Tenet.State.Backends;
using Tenet.State.Mvcc;
using Tenet.State.Tests.Apply;
using Tenet.State.Watch;
using static Tenet.State.Tests.Watch.WatchFixture;

namespace Tenet.State.Tests.Watch;

/// <summary>The memory of a committed batch is used again. Whoever reads late still gets what was written.</summary>
public sealed class ReusedMemoryTests : IDisposable
{
    private static readonly int[] Sizes = [0, 10, 1_023, 1_024, 8_100, 15_000, 15_000, 20_000, 32_700, 32_768, 70_000, 200_000, 15_000, 10];

    private readonly StateFixture _state = new();

    public void Dispose() => _state.Dispose();

    [Fact]
    public void Slow_watchers_get_values_of_every_size_with_their_previous_ones()
    {
        WatchHub hub = new(_state.Store, new WatchHubOptions { ClusterId = 1, MemberId = 2, RaftTerm = static () => 3 });
        _state.Store.Observer = hub;
        WatchStream[] streams = [.. Enumerable.Range(0, 6).Select(_ => hub.OpenStream(TimeSpan.Zero))];
        foreach (WatchStream stream in streams)
            stream.Handle(Create("k", previous: true));
        _state.Grant(300, 10);
        (string Value, long Lease)[] written = [.. Sizes.Select(static (size, i) => (new string((char)('a' + i), size), i % 2 * 300L))];
        foreach ((string value, long lease) in written)
        {
            _state.Put("k", value, lease);
            _state.Backend.CommitNow();
        }

        foreach (WatchStream stream in streams)
        {
            Event[] events = [.. TakeAll(stream).SelectMany(static response => response.Events)];
            Assert.Equal(written, events.Select(static change => (change.Kv.Value.ToStringUtf8(), change.Kv.Lease)));
            Assert.Equal(events[..^1].Select(static change => change.Kv), events[1..].Select(static change => change.PrevKv));
            stream.Dispose();
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_read_keeps_the_records_of_a_batch_until_it_ends(bool isSealed)
    {
        string value = new('a', 15_000);
        _state.Put("k", value);
        if (isSealed)
            _state.Backend.Seal();
        BackendRead read = _state.Backend.OpenRead();
        ReadOnlySpan<byte> record = _state.Store.LoadRecord(read, new Revision(2, 0));
        for (int i = 0; i < 3; i++)
        {
            _state.Backend.CommitNow();
            _state.Put("k", new string('b', 15_000));
        }

        Assert.Equal(value, KeyValue.Parser.ParseFrom(record).Value.ToStringUtf8());
        read.Dispose();
        Assert.False(record.Contains((byte)'a'), "tests overwrite what is released");
    }
}
