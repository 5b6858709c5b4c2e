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
