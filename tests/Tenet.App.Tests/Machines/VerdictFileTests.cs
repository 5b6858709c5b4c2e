using Tenet.App.Machines;
using Tenet.Protocol.Tenetpb;
using Tenet.Server;

namespace Tenet.App.Tests.Machines;

public sealed class VerdictFileTests : IDisposable
{
    private readonly TemporaryDirectory _scratch = new();

    private static PkiDirectory Sample => new(Path.Combine(SourceTree.Root, "tests/Tenet.App.Tests/Machines/Version1"));

    public void Dispose() => _scratch.Dispose();

    /// <summary>Version 5eb17f80 has written the same file each second, with content.</summary>
    [Theory]
    [InlineData(1, true)]
    [InlineData(60, false)]
    [InlineData(-3_600, true)]
    [InlineData(null, true)]
    public void The_time_without_a_leader_goes_on_across_a_restart(int? secondsAgo, bool atStart)
    {
        VirtualClock clock = new();
        MemberOptions member = new() { Name = "n1", DataDirectory = _scratch.Path };
        string path = Path.Combine(Directory.CreateDirectory(member.MemberDirectory).FullName, "served");
        if (secondsAgo is { } age)
        {
            File.WriteAllBytes(path, new byte[512]);
            File.SetLastWriteTimeUtc(path, clock.GetUtcNow().UtcDateTime.AddSeconds(-age));
        }

        LastLeader last = new(member, clock);
        Assert.Equal(atStart, last.IsRecent);
        clock.Advance(TimeSpan.FromSeconds(5.5));
        Assert.False(last.IsRecent);
        last.Note();
        Assert.True(last.IsRecent);

        File.SetLastWriteTimeUtc(path, DateTime.UnixEpoch);
        last.Note();
        Assert.InRange(DateTime.UtcNow - File.GetLastWriteTimeUtc(path), TimeSpan.FromSeconds(-1), TimeSpan.FromHours(1));
        Assert.Empty(File.ReadAllBytes(path));
    }

    [Fact]
    public void A_stored_list_of_later_clusters_opens_and_stays_short()
    {
        Dictionary<ulong, Beside> stored = StoredVerdict.ReadBeside(Sample);
        Assert.Equal([new(0x60cdb2a9fcd40dba, Beside.Heard), new(0xda79376d0f4602bb, Beside.Kept)], stored.ToArray());
        PkiDirectory files = new(_scratch.Path);
        StoredVerdict.WriteBeside(files, stored);
        Assert.Equal(Sample.Text("beside"), files.Text("beside"));
        StoredVerdict.WriteBeside(files, Enumerable.Range(1, 100).Select(static id => KeyValuePair.Create((ulong)id, Beside.Heard)));
        Assert.Equal(Enumerable.Range(69, 32).Select(static id => (ulong)id), StoredVerdict.ReadBeside(files).Keys);
    }

    [Fact]
    public void The_file_of_an_older_version_marks_no_clone()
    {
        PkiDirectory files = new(_scratch.Path);
        files.Store(new ClusterRecord { Revision = 7, Ca = new RecordedCa { Key = new Sealed() } });
        files.Write("clone", "7\nthis machine is a clone\n");
        Assert.Equal(Verdict.Member, StoredVerdict.Read(files));
    }

    [Theory]
    [InlineData("7", false)]
    [InlineData("7\nwhy\n1 1000 08ab0110d00f\n", true)]
    public void A_stored_verdict_holds_for_its_record(string text, bool hasCause)
    {
        PkiDirectory files = new(_scratch.Path);
        ClusterRecord record = new() { Revision = 7, Ca = new RecordedCa { Key = new Sealed() } };
        files.Store(record);
        files.Write("superseded", text);
        Verdict stored = StoredVerdict.Read(files);
        Assert.Equal((Standing.Superseded, hasCause ? new RecordedSuccession { ClusterId = 0xab, TimeMillis = 2000 } : null), (stored.Standing, stored.Succession));
        Assert.Contains("tenet overrule", stored.Reason);
        foreach (Verdict verdict in (Verdict[])[Verdict.Removed, Verdict.Member, stored])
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
        ClusterRecord record = Sample.Record!;
        Assert.Equal(
            [(0xda79376d0f4602bbUL, 0xfa1b461e94af6de1UL, true), (0x60cdb2a9fcd40dbaUL, 0UL, false)],
            record.Successions.Select(static one => (one.ClusterId, one.ReplacedClusterId, one.StandbyKey.Length > 0 && one.WasAtItsAddress)));
        Assert.Equal(["https://10.0.0.2:2380", "https://10.0.0.1:2380"], record.FormerPeerUrls);
        RecordedMachine moved = Assert.Single(record.Machines);
        Assert.Equal(("https://10.0.0.3:2380", "https://10.0.0.4:2380"), (moved.MovedFrom, moved.PeerUrl));
        Assert.InRange(moved.MovedMillis - record.Successions[0].TimeMillis, 1, 600_000);
    }
}
