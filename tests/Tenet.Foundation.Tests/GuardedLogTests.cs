using Tenet.Foundation.Guests;
using Tenet.Foundation.Logging;

namespace Tenet.Foundation.Tests;

public sealed class GuardedLogTests
{
    [Theory]
    [InlineData(100_000, 1)]
    [InlineData(100, 100_000)]
    public async Task Lines_wait_in_bounded_memory_and_each_is_written_in_order_or_counted_as_lost(int count, int length)
    {
        GuardedLog log = new();
        for (int i = 0; i < count; i++)
            log.Info("line", new("number", i), new("text", new string('t', length)));
        RecordingLog target = new();
        log.Open(() => target);

        await target.LineAsync("log lines were lost");
        int kept = count - (int)(long)target.Entries.Single(static entry => entry.Level == LogLevel.Warn).Fields[0].Value!;
        Assert.InRange(kept, 1, count / 5);
        await Eventually.TrueAsync("the rest is written", () => target.Entries.Count == kept + 1);
        Assert.Equal(Enumerable.Range(0, kept), target.Entries.Where(static entry => entry.Message == "line").Select(static entry => (int)entry.Fields[0].Value!));
    }
}
