using System.Diagnostics;
using Tenet.Protocol.Accounting;
using Tenet.Rpc.Http2;

namespace Tenet.Rpc.Tests.Http2;

public sealed class HeaderBlocksTests
{
    [Fact]
    public void Half_a_block_is_overdue_after_five_minutes()
    {
        UsageLedger ledger = new(capacity: 1 << 20, TimeSpan.FromSeconds(1), new RecordingLog());
        HeaderBlocks blocks = new(ledger.Connect(remote: null, commonName: null, isTls: false, static () => { }).Own);
        long before = Stopwatch.GetTimestamp();
        blocks.Begin(default(Frame) with { Stream = 1 }, [0x83]);
        long late = Stopwatch.GetTimestamp() + 301 * Stopwatch.Frequency;
        Assert.False(blocks.IsOverdue(before + 299 * Stopwatch.Frequency));
        Assert.True(blocks.IsOverdue(late));
        blocks.Finish();
        Assert.False(blocks.IsOverdue(late));
    }
}
