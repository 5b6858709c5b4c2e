using Tenet.Foundation.Files;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;
using Tenet.Server.Features.Journal;

namespace Tenet.Server.Tests.Times;

public sealed class TimesFileTests
{
    private const string Directory = "/member";
    private const string Path = "/member/times";
    private const uint Noon = 1_795_348_800;
    private const ulong Cluster = 0xabc;

    /// <summary>A file of version 1. It must open in every later version.</summary>
    private static readonly byte[] Sample =
    [
        .. "tenet-times 1 0000000000000abc\n"u8,
        .. Convert.FromHexString("01000000000000000000000040d9026befe62065"),
        .. Convert.FromHexString("040000000000000045d9026b45d9026b250ee3ca"),
        .. Convert.FromHexString("090000000000000046d9026b54d9026bfb1c6b98"),
        .. Convert.FromHexString("00000000000000009ad9026b9ad9026b3b0bd4e1"),
    ];

    private static readonly TimeMark[] SampleMarks = [new(1, 0, Noon), new(4, Noon + 5, Noon + 5), new(9, Noon + 6, Noon + 20)];

    private readonly SimFileSystem _disk = new();

    public TimesFileTests() => _disk.CreateDirectory(Directory);

    [Fact]
    public void The_stored_sample_opens_but_not_in_another_cluster()
    {
        WholeFile.Write(_disk, Path, Sample);
        Assert.Equal(SampleMarks, Read().Marks);
        Assert.Equal(Noon + 90, Read().QuietUntil);
        Assert.Empty(Read(Cluster + 1).Marks);
    }

    [Fact]
    public void A_damaged_or_cut_file_gives_only_marks_that_were_written()
    {
        for (int at = 0; at < Sample.Length; at++)
        {
            byte[] flipped = [.. Sample];
            flipped[at] ^= 0x10;
            foreach (byte[] content in new[] { flipped, Sample[..at] })
            {
                WholeFile.Write(_disk, Path, content);
                Assert.Equal(SampleMarks.Take(Math.Max(0, at - 31) / 20), Read().Marks);
            }
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void File_and_memory_stay_bounded_and_agree_through_gaps_and_steps_of_the_clock(ulong seed)
    {
        const int CountMax = 64;
        SeededRandom random = new(seed);
        TimeMarks timeline = new(CountMax);
        TimesFile file = new(_disk, Directory, Cluster, 2 * CountMax);
        (long revision, uint now) = (1, Noon);
        for (int step = 0; step < 2_000; step++)
        {
            revision += 1 + random.Next(3);
            now = random.Chance(0.01) ? now - (uint)random.Next(20) : now + (uint)random.Next(3);
            if (random.Chance(0.1))
                timeline.AddLate(revision, now);
            else
                timeline.AddExact(revision, now);
            if (random.Chance(0.2))
                timeline.AddQuiet(now);
            if (random.Chance(0.5))
                continue;
            TimeMark[] changed = timeline.TakeChanged();
            if (file.NeedsRewrite)
                file.Rewrite(timeline.Marks, timeline.QuietUntil);
            else
                file.Append(changed, timeline.QuietUntil);

            TimeMarks read = Read();
            Assert.Equal(timeline.Marks.Skip(1), read.Marks.TakeLast(timeline.Marks.Count - 1));
            Assert.Equal(timeline.QuietUntil, read.QuietUntil);
            Assert.All(read.Marks.Zip(read.Marks.Skip(1)), pair => Assert.True(pair.First.Revision < pair.Second.Revision && pair.First.To <= pair.Second.From));
            Assert.InRange(timeline.Marks.Count, 1, CountMax);
            using IFile stored = _disk.Open(Path, FileOpenMode.Existing, FileAccess.Read);
            Assert.InRange(stored.Length, 1, 3 * CountMax * 20);
        }
    }

    private TimeMarks Read(ulong cluster = Cluster)
    {
        TimeMarks timeline = new();
        new TimesFile(_disk, Directory, cluster).ReadInto(timeline);
        return timeline;
    }
}
