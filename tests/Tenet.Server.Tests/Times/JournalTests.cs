using Tenet.Foundation.Files;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;
using Tenet.Server.Features.Journal;
using Tenet.State.Apply;

namespace Tenet.Server.Tests.Times;

public sealed class JournalTests
{
    private const string Directory = "/member";
    private const string Path = "/member/journal";
    private const long Noon = 1_795_348_800_000;
    private const ulong Cluster = 0xabc;

    /// <summary>A file of version 1. It must open in every later version.</summary>
    private static readonly byte[] Sample =
    [
        .. "tenet-journal 1 0000000000000abc\n"u8,
        .. Convert.FromHexString("0ff2bdc00f00010500000000000000020000000000000005000000000000004d0000000000000007040180c48299a0341cfa01026369"),
        .. Convert.FromHexString("b17e7c300300000700000000000000020000000000000007000000000000004f00000000000000302401"),
    ];

    private static readonly EntryRecord[] SampleRecords =
    [
        new(4, 1, Noon, IsLate: true),
        new(5, 2, Noon + 250, IsLate: false, EntryAuthor.Client("ci")),
        new(6, 3, Noon + 250, IsLate: false, EntryAuthor.Client("ci")),
        new(7, 4, Noon + 251, IsLate: false, EntryAuthor.LeaseExpiry),
    ];

    private readonly SimFileSystem _disk = new();

    public JournalTests() => _disk.CreateDirectory(Directory);

    [Fact]
    public void The_stored_sample_opens_but_not_in_another_cluster()
    {
        WholeFile.Write(_disk, Path, Sample);
        Assert.Equal(SampleRecords, Read());
        Assert.Equal(new JournalAnchor(7, 2, 7, 79), new JournalFile(_disk, Directory, Cluster).ReadInto(new Journal(), static (_, isLast) => isLast));
        Assert.Empty(Read(Cluster + 1));
    }

    [Fact]
    public void Damage_only_shortens_the_journal()
    {
        for (int at = 0; at < Sample.Length; at++)
        {
            WholeFile.Write(_disk, Path, Sample);
            _disk.FlipBit(Path, at, at % 8);
            Assert.Equal(SampleRecords[..(at < Sample.Length - 42 ? 0 : 2)], Read());
        }
    }

    [Fact]
    public void The_oldest_records_go_and_the_others_are_found()
    {
        SeededRandom random = new(1);
        Journal journal = new(70_000);
        JournalFile file = new(_disk, Directory, Cluster, 120_000);
        List<EntryRecord> records = [];
        for (int i = 1; i <= 60_000; i++)
        {
            records.Add(new EntryRecord((ulong)i, i + 1, Noon + 1_000L * i, IsLate: false, EntryAuthor.Client($"user{random.Next(10)}")));
            journal.Add(records[^1]);
            if (i % 1_000 == 0 && file.NeedsRewrite)
                file.Rewrite(journal.Take(isWhole: true), default);
            else if (i % 1_000 == 0)
                file.Append(journal.Take(isWhole: false), default, syncs: false);
        }

        EntryRecord[] stored = Read();
        Assert.InRange(stored.Length, 20_000, 41_000);
        Assert.True(records[^stored.Length..].SequenceEqual(stored));
        EntryRecord[] makers = JournalSearch.MakersOf(journal.Blocks(), [.. records.Select(static each => each.Revision)]);
        Assert.True(makers[..20_000].All(static each => each == default) && makers[40_000..].SequenceEqual(records[40_000..]));
        Assert.Null(JournalSearch.StateAt(journal.Blocks(), records[100].Time));
        Assert.All(journal.Blocks()[1..], block => Assert.Equal(block.First.Index - 1, JournalSearch.StateAt(journal.Blocks(), block.First.Time)?.Entry));
    }

    private EntryRecord[] Read(ulong cluster = Cluster)
    {
        Journal journal = new();
        new JournalFile(_disk, Directory, cluster).ReadInto(journal, static (_, _) => true);
        return [.. journal.Blocks().SelectMany(static block => block.Records)];
    }
}
