using Tenet.Foundation.Files.Simulation;
using Tenet.Raft;
using Tenet.State.Members;
using Tenet.Utl.Tests.Support;
using Tenet.Wal;

namespace Tenet.Utl.Tests.Snapshots;

/// <summary>A restore of <c>member/snap/db</c> of a crashed member, whose last 20 puts are only in its log.</summary>
public sealed class OwnDatabaseTests
{
    private static readonly string Database = SampleMember.Directory.Database;

    [Fact]
    public Task The_only_voter_gets_all_entries_also_those_after_its_commit_index() => RestoreAsync(Crashed(), 20, warning: null);

    [Fact]
    public Task One_of_two_voters_gets_the_committed_entries_and_names_the_others() => RestoreAsync(Crashed(hasPeer: true), 18, "the entries 24 to 25 are left out");

    [Fact]
    public async Task A_log_elsewhere_is_missed_aloud_and_can_be_named()
    {
        SimFileSystem files = Crashed();
        files.Rename(SampleMember.Directory.Wal, "/log");
        await RestoreAsync(files, 0, "all writes after its entry 4 are left out");
        await RestoreAsync(files, 20, warning: null, "--source-wal-dir", "/log");
        Assert.Equal(1, (await ToolRun.Of(files, "snapshot", "restore", Database, "--skip-hash-check", "--data-dir", "/other", "--source-wal-dir", "/typo")).ExitCode);
    }

    [Fact]
    public async Task A_damaged_log_is_applied_up_to_the_damage()
    {
        SimFileSystem files = Crashed();
        files.FlipBit(files.Segments()[0], files.ReadFile(files.Segments()[0]).AsSpan().IndexOf("key3"u8), 0);
        await RestoreAsync(files, 3, "all writes after entry 7 are left out");
        files.DeleteFile(files.Segments()[0]);
        await RestoreAsync(files, 0, "lacks some of the entries 5 to 24");
    }

    [Fact]
    public async Task A_running_member_gives_what_it_has_so_far()
    {
        using SampleMember member = new(new SimFileSystem());
        Write(member, hasPeer: false);
        await RestoreAsync(member.Files, 20, "the member still runs");
    }

    [Fact]
    public async Task A_received_database_that_is_not_in_place_yet_is_taken_also_by_a_salvage()
    {
        using SampleMember member = new(new SimFileSystem());
        Write(member, hasPeer: false);
        byte[] older = member.Files.ReadFile(Database);
        member.TakeSnapshot();
        member.Put("later", "v");
        SimFileSystem files = member.Files.Clone();
        files.Rename(Database, new SnapshotFiles(files, SampleMember.Directory.Snapshots).DatabasePath(24));
        files.WriteFile(Database, older);
        files.DeleteFile(files.Segments()[0]);
        await RestoreAsync(files, 21, warning: null);
        Assert.Contains("21 saved", (await ToolRun.Of(files, "snapshot", "salvage", SampleMember.Root, "/saved.db")).Output, StringComparison.Ordinal);
    }

    private static SimFileSystem Crashed(bool hasPeer = false)
    {
        using SampleMember member = new(new SimFileSystem());
        Write(member, hasPeer);
        return member.Files.Clone();
    }

    private static void Write(SampleMember member, bool hasPeer)
    {
        member.Found();
        member.Backend.CommitNow();
        if (hasPeer)
            member.Change(ConfChangeType.AddNode, new ClusterMember(7, ["http://127.0.0.1:2381"], false, "", []));
        member.CommitLag = 2;
        for (int i = 0; i < 20; i++)
            member.Put($"key{i}", new string('v', 400));
    }

    private static async Task RestoreAsync(SimFileSystem files, int keys, string? warning, params string[] flags)
    {
        files.DeleteDirectory("/new");
        Dictionary<string, byte[]> before = files.Everything("/data");
        ToolRun run = await ToolRun.Of(files, ["snapshot", "restore", Database, "--skip-hash-check", "--data-dir", "/new", .. flags]);
        string[] warnings = [.. run.Errors.Split('\n').Where(static line => line.Contains("\twarn\t", StringComparison.Ordinal))];
        Assert.True(run.ExitCode == 0 && (warning is null ? warnings is [] : warnings is [var only] && only.Contains(warning, StringComparison.Ordinal)), run.Errors);
        Assert.Equal(keys, StoredState.Of(files, "/new/member/snap/db").Keys.Count);
        Assert.Equal(before, files.Everything("/data"));
    }
}
