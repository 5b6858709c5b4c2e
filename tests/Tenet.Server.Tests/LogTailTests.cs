using Tenet.Raft;
using Tenet.Server.Consensus;

namespace Tenet.Server.Tests;

public sealed class LogTailTests
{
    [Fact]
    public void The_log_in_memory_is_bounded_in_entries_and_in_bytes()
    {
        LogTail tail = new(entriesMax: 10, bytesMax: 1000);
        for (ulong index = 1; index <= 20; index++)
            tail.Appended([new Entry(1, index, EntryType.Normal, new byte[10])]);
        Assert.Equal(10UL, tail.CompactionIndex(20));
        tail.Compacted(10);
        tail.Appended([new Entry(1, 21, EntryType.Normal, new byte[900])]);
        tail.Appended([new Entry(1, 22, EntryType.Normal, new byte[900])]);
        Assert.Equal(21UL, tail.CompactionIndex(22));
        Assert.Equal(0UL, tail.CompactionIndex(5));
    }

    [Theory]
    [InlineData(100UL, ulong.MaxValue, 84UL)]
    [InlineData(50UL, ulong.MaxValue, 50UL)]
    [InlineData(0UL, ulong.MaxValue, 36UL)]
    [InlineData(100UL, 20UL, 20UL)]
    public void Large_entries_are_kept_longer_while_a_member_lacks_them(ulong common, ulong snapshotUnderWay, ulong droppedUpTo)
    {
        LogTail tail = new(entriesMax: 5_000, bytesMax: 64 << 20);
        byte[] mebibyte = new byte[1 << 20];
        for (ulong index = 1; index <= 100; index++)
            tail.Appended([new Entry(1, index, EntryType.Normal, mebibyte)]);
        Assert.Equal(droppedUpTo, tail.CompactionIndex(100, snapshotUnderWay, common));
    }

    [Fact]
    public void Entries_that_a_new_leader_has_overwritten_do_not_count()
    {
        LogTail tail = new(entriesMax: 10, bytesMax: 1000) { MemoryBytes = 1000 };
        for (ulong index = 1; index <= 20; index++)
            tail.Appended([new Entry(1, index, EntryType.Normal, new byte[100])]);
        Assert.True(tail.IsCrowded(applied: 2));
        tail.Appended([new Entry(2, 3, EntryType.Normal, new byte[100])]);
        Assert.False(tail.IsCrowded(applied: 2));
    }
}
