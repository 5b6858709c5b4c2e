using Tenet.Foundation.Files.Simulation;
using Tenet.Utl.Doctor;
using Tenet.Utl.Tests.Support;

namespace Tenet.Utl.Tests.Doctor;

/// <summary>What is wrong beside the database is found.</summary>
public sealed class SnapshotDamageTests
{
    [Fact]
    public void A_changed_byte_in_the_snapshot_is_found()
    {
        SimFileSystem files = SampleMember.Stopped();
        files.FlipBit(SnapshotPath(files), 200, 3);
        Finding finding = files.Examine().Only();
        Assert.Equal((Severity.Error, "snapshots", SnapshotPath(files), (long?)0), (finding.Severity, finding.Check, finding.File, finding.Offset));
        Assert.Contains("crc mismatch", finding.Found, StringComparison.Ordinal);
    }

    [Fact]
    public void A_missing_snapshot_is_reported()
    {
        SimFileSystem files = SampleMember.Stopped();
        string path = SnapshotPath(files);
        files.DeleteFile(path);
        Finding finding = files.Examine().Only();
        Assert.Equal((Severity.Warning, path), (finding.Severity, finding.File));
    }

    [Fact]
    public void A_snapshot_under_another_name_is_found()
    {
        SimFileSystem files = SampleMember.Stopped();
        string other = $"{SampleMember.Directory.Snapshots}/0000000000000002-0000000000000001.snap";
        files.Rename(SnapshotPath(files), other);
        Assert.Contains(files.Examine().Findings, finding => finding.Severity == Severity.Error && finding.File == other);
    }

    [Fact]
    public void A_damaged_snapshot_that_no_start_needs_is_a_warning()
    {
        SimFileSystem files = SampleMember.Stopped();
        string old = $"{SampleMember.Directory.Snapshots}/0000000000000001-0000000000000001.snap";
        files.WriteFile(old, "not a snapshot"u8);
        Finding finding = files.Examine().Only();
        Assert.Equal((Severity.Warning, old), (finding.Severity, finding.File));
    }

    [Theory]
    [InlineData("member.founding", "a founding or a restore has not finished")]
    [InlineData("member.staging", "a founding or a restore has not finished")]
    [InlineData("member.removed", "the data that this member had before it joined again")]
    public void What_a_planned_start_has_left_is_explained(string name, string found)
    {
        SimFileSystem files = SampleMember.Stopped();
        files.CreateDirectory($"{SampleMember.Directory.Root}/{name}");
        Assert.Contains(files.Examine().Findings, finding => (finding.Severity, finding.Found) == (Severity.Notice, found));
    }

    [Fact]
    public void Damaged_data_that_was_set_aside_is_told_with_its_story()
    {
        SimFileSystem files = SampleMember.Stopped();
        string copy = $"{SampleMember.Directory.Root}/member.damaged-20261221T130000Z";
        files.CreateDirectory(copy);
        byte[] report =
            """
            {"damage": "/data/member/snap/db is corrupt at offset 4096", "found-at": "2026-12-21T12:59:58+00:00", "member-id": "ab", "peer-urls": [], "empty": false, "set-aside-as": ""}
            """u8.ToArray();
        files.WriteFile($"{copy}/damaged.json", report);
        Finding finding = files.Examine().Only();
        Assert.Equal((Severity.Warning, copy), (finding.Severity, finding.File));
        Assert.Equal("damaged data of member ab, found at 2026-12-21 12:59:58 UTC and set aside: /data/member/snap/db is corrupt at offset 4096", finding.Found);

        files.DeleteDirectory(copy);
        files.WriteFile($"{SampleMember.Directory.Root}/damaged.json", report);
        finding = files.Examine().Only();
        Assert.Equal((Severity.Error, "this member heals (waiting-for-replacement): /data/member/snap/db is corrupt at offset 4096"), (finding.Severity, finding.Found));
    }

    [Fact]
    public void A_member_that_needs_an_operator_is_not_told_to_empty_its_directory()
    {
        SimFileSystem files = SampleMember.Stopped();
        files.WriteFile(SampleMember.Directory.Database, new byte[20_000]);
        Assert.Contains(files.Examine().Findings, static finding => finding.Advice.Contains("empty directory", StringComparison.Ordinal));
        files.WriteFile(
            $"{SampleMember.Directory.Root}/damaged.json",
            """{"damage": "a page", "state": "needs-operator", "found-at": "2026-12-21T12:59:58+00:00", "member-id": "ab", "peer-urls": [], "empty": false, "set-aside-as": ""}"""u8);
        Assert.DoesNotContain(files.Examine().Findings, static finding => finding.Advice.Contains("empty directory", StringComparison.Ordinal));
    }

    [Fact]
    public void A_member_that_waits_for_its_disk_gets_only_the_advice_of_its_healing()
    {
        SimFileSystem files = SampleMember.Stopped();
        files.DeleteDirectory(SampleMember.Directory.Wal);
        files.DeleteFile(SampleMember.Directory.Database);
        files.WriteFile(
            $"{SampleMember.Directory.Root}/damaged.json",
            """{"damage": "no log", "state": "waiting-for-disk", "found-at": "2026-12-21T12:59:58+00:00", "member-id": "ab", "peer-urls": [], "empty": true, "set-aside-as": ""}"""u8);
        Assert.Equal("this member heals (waiting-for-disk): no log", files.Examine().Only().Found);
    }

    [Theory]
    [InlineData("tmp123")]
    [InlineData("db.tmp.7")]
    [InlineData("0000000000000005.snap.db")]
    [InlineData("0000000000000002-0000000000000009.snap.broken")]
    [InlineData("notes.txt")]
    public void Left_over_files_are_a_notice(string name)
    {
        SimFileSystem files = SampleMember.Stopped();
        files.WriteFile($"{SampleMember.Directory.Snapshots}/{name}", "x"u8);
        DoctorReport report = files.Examine();
        Assert.Equal((Severity.Notice, $"{SampleMember.Directory.Snapshots}/{name}"), (report.Only().Severity, report.Only().File));
        Assert.Equal(0, report.ExitCode);
    }

    private static string SnapshotPath(SimFileSystem files) =>
        $"{SampleMember.Directory.Snapshots}/{files.List(SampleMember.Directory.Snapshots).Single(static name => name.EndsWith(".snap", StringComparison.Ordinal))}";
}
