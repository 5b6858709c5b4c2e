using Tenet.Foundation.Randomness;

namespace Tenet.Raft.Tests;

/// <summary>The log in memory reuses the memory of old entries.</summary>
public sealed class MemoryStorageTests
{
    /// <summary>An entry for a slow follower can wait in a queue long after the log has dropped it.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Entries_that_were_read_keep_their_bytes_whatever_happens_later(ulong seed)
    {
        SeededRandom random = new(seed);
        ConfState alone = new([1], []);
        MemoryStorage storage = new();
        List<Entry> read = [];
        for (int step = 0; step < 400; step++)
        {
            ulong next = storage.LastIndex + 1;
            storage.Append([.. Enumerable.Range(0, 1 + random.Next(20)).Select(offset => EntryAt(next + (ulong)offset))]);
            ulong applied = storage.LastIndex - Math.Min((ulong)random.Next(10), storage.LastIndex - next);
            storage.MoveApplied(applied);
            storage.CreateSnapshot(applied, alone, default);
            storage.Compact(applied - Math.Min(applied, (ulong)random.Next(20) + 150));

            ulong low = storage.FirstIndex + (ulong)random.Next(storage.Count);
            Assert.Equal(LogRead.Found, storage.Entries(low, storage.LastIndex + 1, 50_000, out Entry[] entries));
            read.AddRange(entries);
            if (random.Chance(0.01))
                storage.ApplySnapshot(new Snapshot(storage.LastIndex + 5, 1, alone, default));
        }

        Assert.All(read, static entry => Assert.Equal(EntryAt(entry.Index), entry));
    }

    private static Entry EntryAt(ulong index)
    {
        byte[] data = new byte[(index % 7) switch { 0 => 0, 1 => 32_764 + (int)(index % 9), _ => (int)(index * 977 % 6_000) }];
        data.AsSpan().Fill((byte)(index % 251));
        return new Entry(1, index, EntryType.Normal, data);
    }
}
