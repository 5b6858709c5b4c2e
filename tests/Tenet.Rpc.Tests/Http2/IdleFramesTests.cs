using System.Diagnostics;
using Tenet.Rpc.Http2;

namespace Tenet.Rpc.Tests.Http2;

public sealed class IdleFramesTests
{
    [Theory]
    [InlineData(10_000, 1_000_000)]
    [InlineData(1_000, 1_000_000)]
    [InlineData(1, 10_000)]
    public void Pings_of_a_quiet_watch_are_allowed_forever_and_a_flood_is_not(int millisecondsBetween, int allowed)
    {
        IdleFrames frames = new();
        Assert.Equal(allowed, Enumerable.Range(0, 1_000_000).TakeWhile(i => frames.Allows(Stopwatch.Frequency / 1000 * millisecondsBetween * i)).Count());
    }
}
