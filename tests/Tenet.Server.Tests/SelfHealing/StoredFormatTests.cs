using System.Text;
using Tenet.Foundation.Files.Simulation;
using Tenet.Server.Healing;

namespace Tenet.Server.Tests.SelfHealing;

/// <summary>Stored samples of the files of the healing (docs/spec/healing.md). Every later version must read them.</summary>
public sealed class StoredFormatTests
{
    private static readonly byte[] LineageSample = "tenet-lineage 1 5eed1e55c0ffee 40 52 3f807136\n"u8.ToArray();

    private readonly SimFileSystem _disk = new();

    public StoredFormatTests() => _disk.CreateDirectory("/data");

    [Fact]
    public void Version_1_of_the_lineage_is_read_and_written()
    {
        Harm.Write(_disk, "/data/lineage", LineageSample);
        Lineage lineage = Lineage.Read(_disk, "/data");
        Assert.Equal(new Lineage(0x5eed1e55c0ffee, 40, 52), lineage);
        lineage.Write(_disk, "/data");
        Assert.Equal(LineageSample, Harm.Read(_disk, "/data/lineage"));
    }

    [Fact]
    public void A_lineage_with_any_flipped_bit_claims_nothing()
    {
        for (int bit = 0; bit < 8 * LineageSample.Length; bit++)
        {
            Harm.Write(_disk, "/data/lineage", LineageSample);
            _disk.FlipBit("/data/lineage", bit / 8, bit % 8);
            Assert.Equal(Lineage.Unknown, Lineage.Read(_disk, "/data"));
        }
    }

    [Fact]
    public void Version_1_of_the_note_of_a_loss_is_read_and_written_and_outlasts_any_flipped_bit()
    {
        byte[] sample = "tenet-loss 1 ab cd ef http://n2:2380 http://n3:2380 250d9a00\n"u8.ToArray();
        Harm.Write(_disk, "/data/loss", sample);
        LossNote note = LossNote.Read(_disk, "/data")!;
        Assert.Equal((0xabUL, 0xcdUL, 0xefUL), (note.MemberId, note.ClusterId, note.Leader));
        Assert.Equal(["http://n2:2380", "http://n3:2380"], note.PeerUrls);
        note.Write(_disk, "/data");
        Assert.Equal(sample, Harm.Read(_disk, "/data/loss"));
        for (int bit = 0; bit < 8 * sample.Length; bit++)
        {
            Harm.Write(_disk, "/data/loss", sample);
            _disk.FlipBit("/data/loss", bit / 8, bit % 8);
            Assert.True(LossNote.Read(_disk, "/data") is { MemberId: 0, Leader: 0, PeerUrls: [] });
        }
    }

    [Theory]
    [InlineData("", "waiting-for-replacement", false)]
    [InlineData(""", "state": "fetching-database", "next": "waiting", "keeps-log": true, "short-up-to": "1f" """, "fetching-database", true)]
    public void A_report_is_read_with_and_without_its_optional_fields(string optional, string state, bool keepsLog)
    {
        Harm.Write(_disk, Harm.Report, Encoding.UTF8.GetBytes($$"""
            {"damage": "a page", "found-at": "2026-12-21T12:59:58+00:00", "member-id": "ab", "peer-urls": ["http://n2:2380"], "empty": false, "set-aside-as": ""{{optional}}}
            """));
        DamageReport report = DamageReport.Read(_disk, "/data")!;
        Assert.Equal(("a page", 0xabUL, state, keepsLog), (report.Damage, report.MemberId, report.State.Name(), report.KeepsLog));
    }
}
