using System.Text.RegularExpressions;
using Tenet.Foundation;
using Tenet.Foundation.Files.Simulation;
using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Auth.Passwords;
using Tenet.State.Backends;
using Tenet.Utl.Tests.Support;
using static Tenet.Utl.Tests.Salvage.CrashedMember;

namespace Tenet.Utl.Tests.Salvage;

public sealed class SalvageWith4KiBPagesTests() : SalvageTests(4_096);

[Trait("Run", "Long")]
public sealed class SalvageWith16KiBPagesTests() : SalvageTests(16_384);

[Trait("Run", "Long")]
public sealed class SalvageWith64KiBPagesTests() : SalvageTests(65_536);

/// <summary>How much a salvage saves after each kind of damage.</summary>
public abstract class SalvageTests(int pageBytes)
{
    [Theory]
    [InlineData("newest", 0)]
    [InlineData("newest", -12)]
    [InlineData("newest", -28)]
    [InlineData("authEnabled", 11)]
    public async Task One_flipped_bit_in_a_value_a_name_a_revision_or_a_switch_costs_nothing(string text, int offset)
    {
        // FlippedBitTests has the pages that are too large for that.
        CrashedMember member = Crashed(pageBytes > 16_384 ? Evidence.Checkpoint : Evidence.None, Live);
        foreach (Match place in Regex.Matches(System.Text.Encoding.Latin1.GetString(member.Files.ReadFile(Database)), text))
            member.Files.FlipBit(Database, place.Index + offset, 0);
        Assert.Contains("one flipped bit", (await CompleteAsync(member)).Said, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Evidence.Checkpoint, "victim", "", false)]
    [InlineData(Evidence.Journal, "", "victim", false)]
    [InlineData(Evidence.None, "", "a b victim", true)]
    public async Task The_older_value_of_a_key_whose_newest_record_is_lost_stays_out(Evidence evidence, string lost, string doubtful, bool hasUnnamed)
    {
        CrashedMember member = Crashed(evidence, Live);
        member.Wipe("newest");
        Salvaged saved = await member.SalvageAsync();
        Assert.Equal((2, lost, doubtful, hasUnnamed), (saved.ExitCode, string.Join(' ', saved.Lost), string.Join(' ', saved.Doubtful), saved.HasUnnamed));
        Assert.Equal(member.Truth.Keys.Keys.Except([.. saved.Lost, .. saved.Doubtful]), saved.State.Keys.Keys);
    }

    [Fact]
    public async Task A_start_that_meets_damage_leaves_the_checkpoint_for_the_salvage()
    {
        CrashedMember member = Crashed(Evidence.Checkpoint, Live);
        member.Wipe("newest");
        using (Backend running = Backend.Open(member.Files, Database, WithCheckpoint))
            running.DropCheckpoint("damage");
        Assert.Throws<CorruptionException>(() => Backend.Open(member.Files, Database, WithCheckpoint));
        Assert.Equal(["victim"], (await member.SalvageAsync()).Lost);
    }

    [Fact]
    public async Task A_checkpoint_of_an_earlier_state_confirms_nothing()
    {
        byte[] stale = [];
        CrashedMember member = Crashed(Evidence.Checkpoint, each =>
        {
            Live(each);
            stale = each.Member.Files.ReadFile(CheckpointPath);
            each.Put("a", Page("latest"));
            each.Member.Backend.CommitNow();
        });
        member.Files.WriteFile(CheckpointPath, stale);
        member.Wipe("latest");
        Assert.Contains("a", (await member.SalvageAsync()).Doubtful);
    }

    [Fact]
    public async Task Damage_in_compacted_history_casts_no_doubt_on_other_keys()
    {
        CrashedMember member = Crashed(Evidence.None, each =>
        {
            Live(each);
            each.Member.Compact(each.Member.Revision);
            each.Member.Backend.CommitNow();
        });
        member.Wipe("newest");
        Salvaged saved = await member.SalvageAsync();
        Assert.Equal((2, true), (saved.ExitCode, saved.HasUnnamed));
        Assert.Equal(member.Truth.Keys.Keys.Except(["victim"]), saved.State.Keys.Keys);
    }

    [Fact]
    public async Task A_transaction_in_the_log_that_compares_a_lost_key_has_no_certain_result()
    {
        CrashedMember member = Crashed(Evidence.Checkpoint, each =>
        {
            Live(each);
            Compare isAbsent = new() { Key = Bytes("victim"), Target = Compare.Types.CompareTarget.Version, Version = 0 };
            each.Do(new() { Txn = new() { Compare = { isAbsent }, Failure = { new RequestOp { RequestDeleteRange = new() { Key = Bytes("a") } } } } });
            each.Put("victim", "written again");
        });
        member.Wipe("newest");
        Salvaged saved = await member.SalvageAsync();
        Assert.Equal(["a"], saved.Doubtful);
        Assert.Equal(member.Truth.Keys.Keys, saved.State.Keys.Keys);
    }

    [Theory]
    [InlineData(Evidence.None, 0)]
    [InlineData(Evidence.None, 1)]
    [InlineData(Evidence.Checkpoint, -1)]
    public async Task An_unreadable_meta_page_or_branch_costs_nothing(Evidence evidence, int metaPage)
    {
        CrashedMember member = Crashed(evidence, Live);
        byte[] bytes = member.Files.ReadFile(Database);
        bool IsBranchOfKeys(int at) => bytes[at + 8] == 1 && bytes.AsSpan(at, pageBytes).IndexOf("_\0\0\0\0\0\0\0\0"u8) > 0;
        member.Disk.Places.Add((Database, metaPage >= 0 ? metaPage * pageBytes : Enumerable.Range(0, bytes.Length / pageBytes).Select(page => page * pageBytes).Single(IsBranchOfKeys)));
        await CompleteAsync(member);
    }

    [Fact]
    public async Task A_log_from_the_first_entry_on_replaces_the_database()
    {
        CrashedMember member = Crashed(Evidence.WholeLog, Live);
        member.Wipe("newest");
        await CompleteAsync(member);
        member.Files.DeleteFile(Database);
        await CompleteAsync(member);
    }

    [Theory]
    [InlineData("no checksums")]
    [InlineData("no meta pages")]
    [InlineData("zeros in the log")]
    [InlineData("no last segment")]
    public async Task What_nothing_confirms_is_saved_only_on_request(string damage)
    {
        CrashedMember member = Crashed(damage == "no last segment" ? Evidence.Journal : Evidence.None, each =>
        {
            Live(each);
            int segments = each.Member.Files.Segments().Length;
            for (int more = 25; more > 0; more -= each.Member.Files.Segments().Length - segments)
                each.Put("logged", "again");
        });
        if (damage == "no checksums")
            member.RemoveChecksums();
        else if (damage == "no meta pages")
            member.Change(Database, bytes => Array.Clear(bytes, 0, 2 * pageBytes));
        else if (damage == "zeros in the log")
            member.Change(member.Files.Segments()[^1], static bytes => Array.Clear(bytes, 512, 512));
        else
            member.Files.DeleteFile(member.Files.Segments()[^1]);
        Salvaged saved = await member.SalvageAsync();
        Assert.Empty(saved.State.Keys);
        Assert.Equal(member.Truth.Keys.Keys, saved.Doubtful);
        Assert.Equal(["root"], saved.State.Auth.UserNames);

        saved = await member.SalvageAsync("--keep-doubtful-keys", "--keep-doubtful-users");
        Assert.Equal(2, saved.ExitCode);
        Assert.Equal(member.Truth.Keys.Values.Select(static each => each.Value), saved.State.Keys.Values.Select(static each => each.Value));
        Assert.Equal(member.Truth.Auth.UserNames, saved.State.Auth.UserNames);
    }

    [Fact]
    public async Task A_lost_root_gets_a_new_password_and_authentication_stays_on()
    {
        CrashedMember member = Crashed(Evidence.None, Live);
        member.Wipe("hash of root");
        Salvaged saved = await member.SalvageAsync();
        Assert.True(saved.State.Auth.Enabled);
        Assert.Contains("u8", saved.State.Auth.UserNames);
        Assert.True(Bcrypt.Verify(member.Files.ReadFile("/out/saved.db.root-password").AsSpan(..^1), saved.State.Auth.FindUser("root")!.Password.Span));
    }

    [Fact]
    public async Task The_commands_of_doctor_and_of_a_refused_restore_make_a_snapshot()
    {
        CrashedMember member = Crashed(Evidence.Checkpoint, Live);
        member.Wipe("newest");
        member.Files.Rename(SampleMember.Directory.Wal, "/log");
        ToolRun doctor = await ToolRun.Of(member.Files, "doctor", SampleMember.Root, "--wal-dir", "/log");
        ToolRun restore = await ToolRun.Of(member.Files, "snapshot", "restore", Database, "--skip-hash-check", "--data-dir", "/new", "--source-wal-dir", "/log");
        foreach (string advice in new[] { doctor.Output, restore.Errors })
        {
            ToolRun run = await ToolRun.Of(member.Files.Clone(), advice.Split('`')[1].Split(' ')[1..]);
            Assert.StartsWith("lost      \"victim\"\n", run.Output + run.Errors, StringComparison.Ordinal);
            Assert.EndsWith("Keys: 5 saved, 1 lost, 0 doubtful.\n", run.Output, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task It_refuses_a_running_member_an_existing_file_and_a_directory_without_its_log()
    {
        SimFileSystem files = SampleMember.Stopped();
        async Task RefusesAsync(string expected, string output)
        {
            ToolRun run = await ToolRun.Of(files, "snapshot", "salvage", SampleMember.Root, output);
            Assert.True(run.ExitCode == 1 && run.Errors.Contains(expected, StringComparison.Ordinal), $"{run}");
        }

        await RefusesAsync("is never overwritten", Database);
        using (Backend.Open(files, Database, new BackendOptions()))
            await RefusesAsync("Stop it", "/saved.db");
        files.DeleteDirectory(SampleMember.Directory.Wal);
        await RefusesAsync($"salvage {Database} instead", "/saved.db");
        ToolRun bare = await ToolRun.Of(files, "snapshot", "salvage", Database, "/saved.db");
        Assert.Equal(2, bare.ExitCode);
        Assert.Contains("all writes after its entry 106 are left out", bare.Output, StringComparison.Ordinal);
        Assert.EndsWith("27 saved, 0 lost, 0 doubtful.\nNothing is missing.\n", (await ToolRun.Of(files, "snapshot", "salvage", "/saved.db", "/again.db")).Output, StringComparison.Ordinal);
    }

    /// <summary>A value that gets a page of its own.</summary>
    private string Page(string text) => text.PadRight(pageBytes - 196, '.');

    private CrashedMember Crashed(Evidence evidence, Action<CrashedMember> live) => new(evidence, live, pageBytes);

    private void Live(CrashedMember member)
    {
        member.AddUsers();
        foreach ((string key, string value) in new[] { ("a", "1"), ("victim", "older"), ("b", "2"), ("victim", "newest"), ("c", "3"), ("d", "4") })
            member.Put(key, Page(value));
        member.Member.Backend.CommitNow();
        member.Put("logged", "5");
    }

    private static async Task<Salvaged> CompleteAsync(CrashedMember member)
    {
        Salvaged saved = await member.SalvageAsync();
        Assert.True(saved.ExitCode == 0, saved.Said);
        Assert.Equal(member.Truth.Keys, saved.State.Keys);
        Assert.Equal((member.Truth.Revision, member.Truth.Compacted, true), (saved.State.Revision, saved.State.Compacted, saved.State.Auth.Enabled));
        return saved;
    }
}
