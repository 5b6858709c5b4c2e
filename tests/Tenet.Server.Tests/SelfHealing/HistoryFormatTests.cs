using Tenet.Foundation;
using Tenet.Foundation.Files.Simulation;

namespace Tenet.Server.Tests.SelfHealing;

/// <summary>Histories as they are stored and sent.</summary>
public sealed class HistoryFormatTests
{
    private const string Sent = "1 5eed 4.64 2.5.aa 4.32.bb";

    private static readonly byte[] Stored = "tenet-history 1 5eed 4.64 2.5.aa 4.32.bb 16761741\n"u8.ToArray();

    [Fact]
    public void The_stored_sample_is_read_and_written_and_any_flipped_bit_makes_it_unknown()
    {
        SimFileSystem disk = new();
        History.Parse(Sent).Write(disk, "/");
        Assert.Equal(Stored, Harm.Read(disk, "/history"));
        Assert.Equal(Sent, History.Read(disk, "/").ToString());
        for (int bit = 0; bit < 8 * Stored.Length; bit++)
        {
            Harm.Write(disk, "/history", Stored);
            disk.FlipBit("/history", bit / 8, bit % 8);
            Assert.Same(History.Unknown, History.Read(disk, "/"));
        }
    }

    [Theory]
    [InlineData("1 5eed 1.3", false)]
    [InlineData("1 0 1.3", false)]
    [InlineData("1 5eed 2.20 2.5.aa", false)]
    [InlineData("1 0 9.99 3.21.cc 9.70.dd", false)]
    [InlineData("1 1 1.3", true)]
    [InlineData("1 5eed 2.20 2.5.ab", true)]
    [InlineData("1 5eed 2.20 2.6.aa", true)]
    [InlineData("1 5eed 2.32 2.5.aa", true)]
    [InlineData("1 0 5.99 5.64.cc", true)]
    [InlineData("2 1 1.3", false)]
    [InlineData("1 1 1.3 2.5", false)]
    [InlineData("1 1 1.x", false)]
    [InlineData("", false)]
    public void Only_a_contradiction_is_a_fork(string other, bool isFork)
    {
        Assert.Equal(isFork, History.Parse(Sent).IsForkOf(History.Parse(other)));
        Assert.Equal(isFork, History.Parse(other).IsForkOf(History.Parse(Sent)));
    }

    [Fact]
    public void Many_terms_leave_the_oldest_and_the_newest_markers()
    {
        History history = History.Unknown;
        for (ulong term = 2; term < 100; term++)
            history = history.With(new TermMarker(new EntryId(term, 10 * term), term));
        Assert.Equal([.. Enumerable.Range(2, 8), .. Enumerable.Range(76, 24)], History.Parse(history.ToString()).Markers.Select(static marker => (int)marker.Id.Term));
    }
}
