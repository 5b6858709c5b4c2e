using Tenet.App.Machines;
using Tenet.Foundation.Files;
using Tenet.Protocol.Tenetpb;

namespace Tenet.App.Tests.Machines;

public sealed class VerdictFileTests : IDisposable
{
    /// <summary>Version 1, with the seconds 100 to 110 and 200 to 210.</summary>
    private static readonly byte[] Served = Convert.FromHexString("20a5dc0b01000000000000000000000000000000000186a0000000000001adb00000000000030d400000000000033450".PadRight(1024, '0'));

    private readonly TemporaryDirectory _scratch = new();

    public void Dispose() => _scratch.Dispose();

    [Theory]
    [InlineData(50, 50, "Unknown")]
    [InlineData(105, 105, "Refutes")]
    [InlineData(150, 150, "Allows")]
    [InlineData(300, 300, "Allows")]
    [InlineData(150, 105, "Allows")]
    [InlineData(205, 3_000, "Unknown")]
    public void A_stored_file_testifies_by_both_clocks(long byAge, long bySender, string expected)
    {
        File.WriteAllBytes(_scratch["served"], Served);
        Assert.Equal(expected, $"{Open().About(At(byAge, bySender))}");
        File.WriteAllBytes(_scratch["served"], [.. Served[..^1], 1]);
        Assert.Equal(Testimony.Unknown, Open().About(At(byAge, bySender)));
    }

    [Fact]
    public void An_election_leaves_no_gap_and_the_oldest_periods_are_forgotten()
    {
        ServedTimes times = Open();
        foreach (long second in (long[])[100, 101, 105, 110, 200, 205, 210])
            times.Note(DateTimeOffset.FromUnixTimeSeconds(second));
        Assert.Equal(Served, File.ReadAllBytes(_scratch["served"]));
        for (int start = 0; start < 30; start++)
            Open().Note(DateTimeOffset.FromUnixTimeSeconds(300 + start));
        Assert.Equal((Testimony.Unknown, Testimony.Refutes), (Open().About(At(105, 105)), Open().About(At(205, 205))));
    }

    [Theory]
    [InlineData("7", false)]
    [InlineData("7\nwhy\n1 1000 08ab0110d00f\n", true)]
    public void A_stored_verdict_holds_for_its_record(string text, bool hasClaim)
    {
        PkiDirectory files = new(_scratch.Path);
        ClusterRecord record = new() { Revision = 7, Ca = new RecordedCa { Key = new Sealed() } };
        files.Store(record);
        files.Write("superseded", text);
        Verdict stored = StoredVerdict.Read(files);
        Assert.Equal((Standing.Superseded, hasClaim ? At(1, 2) : null), (stored.Standing, stored.Claim));
        foreach (Verdict verdict in (Verdict[])[Verdict.Removed, Verdict.CloneOf("there"), Verdict.Member, stored])
        {
            StoredVerdict.Write(files, verdict);
            Assert.Equal(verdict, StoredVerdict.Read(files));
        }

        files.Store(new ClusterRecord(record) { Revision = 8 });
        Assert.Equal(Verdict.Member, StoredVerdict.Read(files));
    }

    /// <summary>The standby at 10.0.0.2 took over from 10.0.0.1. Its snapshot was restored at 10.0.0.3, and that machine moved.</summary>
    [Fact]
    public void A_stored_record_has_its_successions_and_former_addresses()
    {
        ClusterRecord record = new PkiDirectory(Path.Combine(SourceTree.Root, "tests/Tenet.App.Tests/Machines/Version1")).Record!;
        Assert.Equal(
            [(0xda79376d0f4602bbUL, 0xfa1b461e94af6de1UL, true), (0x60cdb2a9fcd40dbaUL, 0UL, false)],
            record.Successions.Select(static one => (one.ClusterId, one.ReplacedClusterId, Claim.Own(one).IsTakeOver && one.WasAtItsAddress)));
        Assert.Equal(["https://10.0.0.2:2380", "https://10.0.0.1:2380"], record.FormerPeerUrls);
        RecordedMachine moved = Assert.Single(record.Machines);
        Assert.Equal(("https://10.0.0.3:2380", "https://10.0.0.4:2380"), (moved.MovedFrom, moved.PeerUrl));
        Assert.InRange(moved.MovedMillis - record.Successions[0].TimeMillis, 1, 600_000);
    }

    private static Claim At(long byAge, long bySender) => new(new RecordedSuccession { ClusterId = 0xab, TimeMillis = bySender * 1000 }, byAge * 1000);

    private ServedTimes Open() => new(OsFileSystem.Instance, _scratch.Path);
}
