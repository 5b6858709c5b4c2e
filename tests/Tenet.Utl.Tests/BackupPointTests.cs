using System.Text.Json;
using Tenet.Archive;
using Tenet.Foundation.Files;
using Tenet.Foundation.Files.Simulation;
using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Alarms;
using Tenet.State.Backends;
using Tenet.Utl.Tests.Support;

namespace Tenet.Utl.Tests;

/// <summary>Which state a moment gives, and what a restore makes of it.</summary>
public sealed class BackupPointTests : IDisposable
{
    private const string Good = "a-r2-e5-20260101T000010.000Z";
    private const string WithRole = "a-r2-e6-20260101T000020.000Z";
    private const string Ruined = "a-r3-e7-20260101T000030.000Z";
    private const string Three = "--initial-cluster=default=http://localhost:2380,n2=http://127.0.0.2:2380,n3=http://127.0.0.3:2380";

    private readonly SimFileSystem _files = new();
    private readonly ArchiveObjects _archive;
    private readonly SampleTimeline _first;

    public BackupPointTests()
    {
        _files.CreateDirectory("/archive");
        _archive = new ArchiveObjects(new DirectoryStore(_files, "/archive"));
        _first = new SampleTimeline(_archive, "a", 0);
        _first.Put(10, "good");
        _first.Write(20, static member => AddRole(member, "first"));
        _first.Put(30, "ruined");
    }

    public void Dispose() => _first.Dispose();

    [Theory]
    [InlineData(Good, Good, "2", "a-r2-untimed", "2026-01-01T00:00:15Z", "a-r2-20260101T000015.000Z", "a-r2-20260101T000009.950Z")]
    [InlineData(WithRole, WithRole, "a-r2-e6-untimed", "2026-01-01T00:00:25Z", "a-r2-20260101T000025.000Z")]
    [InlineData(Ruined, "latest", "3", "a-r3-20260101T000029.950Z")]
    [InlineData("a-r1-e4-20260101T000000.000Z", "a-r1-20260101T000010.050Z")]
    public async Task A_reader_and_a_restore_resolve_a_moment_alike(string point, params string[] moments)
    {
        foreach (string moment in moments)
        {
            Assert.EndsWith($"point: {point}\n", (await Run("get", "k", "--at", moment)).Errors, StringComparison.Ordinal);
            Assert.Equal(point, (await Restore(moment)).GetProperty("state").GetProperty("point").GetString());
        }
    }

    [Theory]
    [InlineData("a-r2-e7-untimed", $"its entry is {Ruined}")]
    [InlineData("a-r3-20260101T000015.000Z", $"its time gives {Good}")]
    [InlineData("a-r2-20260101T000040.000Z", $"its time gives {Ruined}")]
    [InlineData("a-r2-20260101T000030.050Z", $"Give {Good} for the first, or {WithRole} for the last")]
    [InlineData("a-r3-e8-untimed", "the archive ends earlier")]
    [InlineData("f-r2-e5-untimed", "does not have the cluster f")]
    public Task A_point_that_the_archive_does_not_confirm_is_refused(string point, string reason) => AssertRefused(reason, "--to", point);

    [Fact]
    public async Task A_revision_names_the_point_with_the_roles_that_it_lacks()
    {
        _first.Write(40, static member =>
        {
            member.Put("k", "revision 4");
            member.Put("k", "revision 5");
            AddRole(member, "between two marks");
            member.Put("k", "revision 6");
        });
        Assert.Contains($"The point that has them is {WithRole}", (await Run("restore", "--data-dir=/new", "--to-revision=2")).Errors, StringComparison.Ordinal);
        Assert.Contains("The point that has them is a-r5-e10-untimed", (await Run("get", "k", "--at=5")).Errors, StringComparison.Ordinal);
        Assert.Contains("The point that has them is a-r5-e10-untimed", (await Run("get", "k", "--at=a-r5-e9-untimed")).Errors, StringComparison.Ordinal);
        foreach (string complete in (string[])["3", "4", "6"])
            Assert.DoesNotContain("warn", (await Run("get", "k", "--at", complete)).Errors, StringComparison.Ordinal);

        _files.DeleteFile($"/archive/a/log/{_files.List("/archive/a/log")[1]}");
        Assert.Contains("cannot tell whether users", (await Run("get", "k", "--at=2")).Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_time_gives_the_timeline_that_ran_then()
    {
        using SampleTimeline second = new(_archive, "b", 60, parent: "a");
        second.Put(70, "second");
        using SampleTimeline third = new(_archive, "c", 120, parent: "a");
        third.Put(130, "third");
        foreach ((int seconds, string value) in new[] { (15, "good"), (50, "ruined"), (70, "second"), (110, "second"), (140, "third") })
            Assert.Equal($"k\n{value}\n", (await Run("get", "k", "--at", ArchivePoint.Text(SampleTimeline.At(seconds)))).Output);
        await AssertRefused("b-r2-e5-20260101T000110.000Z", "--to=2026-01-01T00:01:20Z", "--cluster=c");
    }

    [Fact]
    public async Task A_moment_of_two_timelines_is_refused_with_their_points()
    {
        const string Drilled = "b-r2-e5-20260101T000110.000Z";
        using SampleTimeline drill = new(_archive, "b", 60, parent: "a");
        drill.Put(70, "drill");
        _first.Put(90, "real");
        await AssertRefused($"{Ruined} or {Drilled}", "--to=2026-01-01T00:01:20Z");
        await AssertRefused("a-r2-untimed or b-r2-untimed", "--to=2");
        await AssertRefused($"{Good} or {Drilled}", "--to-index=5");
        await AssertRefused($"a-r4-e8-20260101T000130.000Z or {Drilled}", "--to=latest");
        Assert.Equal("- k = good\n+ k = drill\n", (await Run("diff", "k", "--from=a-r2-untimed", "--to", Drilled)).Output);
        Assert.Contains($"to: {Drilled}\n", (await Run("list")).Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_time_after_a_jump_of_the_clock_is_refused_with_points()
    {
        _first.Put(12, "set back");
        _first.Put(40, "later");
        await AssertRefused($"{Good} or {WithRole} or a-r4-e8-", "--to=2026-01-01T00:00:15Z");
    }

    [Fact]
    public async Task Members_share_a_cluster_ID_only_if_they_begin_alike()
    {
        string latest = await ClusterOf("latest");
        Assert.Equal(latest, await ClusterOf(Ruined, "--name=n2", "--initial-advertise-peer-urls=http://127.0.0.2:2380"));
        _first.Write(40, static member => AddRole(member, "meanwhile"));
        Assert.Distinct([latest, await ClusterOf("latest"), await ClusterOf(Ruined, "--bump-revision=7", "--mark-compacted"), await ClusterOf(Ruined, "--initial-cluster-token=other")]);
    }

    [Theory]
    [InlineData("latest")]
    [InlineData("2")]
    [InlineData("2026-01-01T00:00:25Z")]
    [InlineData(Good)]
    public async Task A_late_member_joins_the_timeline_that_the_others_have_begun(string moment)
    {
        string cluster = await ClusterOf(moment);
        ArchiveRestored(members: 3);
        Assert.Equal(cluster, await ClusterOf(moment));
        Assert.Equal(2_000_000_000, (await Restore("1", Three)).GetProperty("bump").GetInt64());
    }

    [Fact]
    public async Task Each_restore_begins_above_all_earlier_ones()
    {
        long earlier = 1_000_000_000;
        foreach (string moment in (string[])["1", Ruined, Ruined, "latest"])
        {
            JsonElement restored = await Restore(moment);
            long revision = restored.GetProperty("state").GetProperty("revision").GetInt64() + restored.GetProperty("bump").GetInt64();
            Assert.EndsWith($", {revision}, {revision}\n", (await ToolRun.Of(_files, "hashkv", "/new/member/snap/db")).Output, StringComparison.Ordinal);
            Assert.InRange(revision, earlier + 1, long.MaxValue);
            earlier = revision;
            ArchiveRestored(members: 1);
        }
    }

    [Fact]
    public async Task A_point_without_an_entry_stays_in_the_past_of_its_cluster()
    {
        string cluster = await ClusterOf(Good);
        ArchiveRestored(members: 3);
        Assert.Equal("k\ngood\n", (await Run("get", "k", $"--at={cluster}-r2-untimed")).Output);
        await AssertRefused("never had revision 3", $"--to={cluster}-r3-untimed");
    }

    [Fact]
    public async Task A_full_database_is_restored_small_and_without_its_alarm()
    {
        for (int i = 0; i < 10; i++)
            _first.Put(40 + i, new string('x', 50_000));
        _first.Write(50, static member => member.Raise(AlarmType.Nospace));
        Assert.Contains("dropped the alarm NOSPACE", (await Run("restore", "--data-dir=/new", "--to=latest")).Errors, StringComparison.Ordinal);
        using Backend restored = Backend.Open(_files, "/new/member/snap/db", new BackendOptions { ReadOnly = true });
        Assert.Empty(new AlarmStore(restored).All);
        Assert.InRange(restored.Size, 50_000, 100_000);
    }

    [Fact]
    public async Task A_new_lease_is_a_difference()
    {
        _first.Write(40, static member => member.Grant(0xab));
        _first.Write(50, static member => member.Put("k", "ruined", lease: 0xab));
        Assert.Equal("~ k: no lease -> lease 00000000000000ab\n", (await Run("diff", "k", "--from=3")).Output);
        Assert.Contains("\"after_lease\":171", (await Run("diff", "k", "--from=3", "-w", "json")).Output, StringComparison.Ordinal);
    }

    private static void AddRole(SampleMember member, string name) => member.Append(new InternalRaftRequest { AuthRoleAdd = new AuthRoleAddRequest { Name = name } });

    /// <summary>Begins the timeline of the last restore, as its first writer does.</summary>
    private void ArchiveRestored(ulong members)
    {
        TimelineOrigin origin = TimelineOrigin.Parse(Read(TimelineOrigin.FileName), "");
        SampleTimeline.WriteOrigin(_archive, origin);
        SampleTimeline.WriteCopy(_archive, origin.Cluster, new ArchivePoint(members, origin.Fork.Revision + (long)origin.RevisionBump, origin.RestoredAt), Read("snap/db"));

        byte[] Read(string name)
        {
            using IFile file = _files.Open($"/new/member/{name}", FileOpenMode.Existing, FileAccess.Read);
            byte[] bytes = new byte[file.Length];
            file.Read(bytes, 0);
            return bytes;
        }
    }

    private async Task AssertRefused(string reason, params string[] words)
    {
        ToolRun run = await Run(["restore", "--data-dir=/refused", .. words]);
        Assert.True(run.ExitCode != 0 && run.Errors.Contains(reason, StringComparison.Ordinal), run.Errors);
        Assert.False(_files.DirectoryExists("/refused"));
    }

    private async Task<string> ClusterOf(string moment, params string[] words) => (await Restore(moment, [Three, .. words])).GetProperty("cluster").GetString()!;

    private async Task<JsonElement> Restore(string moment, params string[] words)
    {
        _files.DeleteDirectory("/new");
        ToolRun run = await Run(["restore", "--data-dir=/new", "--to", moment, "-w", "json", .. words]);
        Assert.True(run.ExitCode == 0, run.Errors);
        return JsonElement.Parse(run.Output);
    }

    private Task<ToolRun> Run(params string[] words) => ToolRun.Of(_files, ["backup", .. words, "--backup-url=file:///archive"]);
}
