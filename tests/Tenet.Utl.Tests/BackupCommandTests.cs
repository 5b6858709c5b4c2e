using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Tenet.Archive;
using Tenet.Foundation.Files.Simulation;
using Tenet.Utl.Tests.Support;

namespace Tenet.Utl.Tests;

/// <summary><c>tenetutl backup</c> on the archive of a sample member.</summary>
public sealed class BackupCommandTests
{
    private const string Url = "file:///archive";
    private const string Token = "--initial-cluster-token=restored-1";

    private static readonly string Cluster = SampleMember.Cluster.ToString("x", CultureInfo.InvariantCulture);

    private readonly SimFileSystem _files = SampleMember.Stopped();

    public BackupCommandTests()
    {
        _files.CreateDirectory("/archive");
        ArchiveObjects archive = new(new DirectoryStore(_files, "/archive"));

        // The database as it was first, and then the log in four objects.
        ArchivePoint point = new(0, 1, new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));
        using (SampleMember empty = new(new SimFileSystem()))
        {
            empty.Backend.CommitNow();
            using var image = empty.Backend.OpenImage();
            byte[] database = new byte[image.Length];
            image.Read(database);
            archive.Write(new ObjectName(Cluster, ObjectKind.Base, 0, point), new ObjectHeader(), body => body.Write(database), default);
        }

        for (ulong first = 1; first <= 100; first += 25)
        {
            ulong last = first + 24;
            point = new ArchivePoint(last, (long)last - 3, point.Time.AddMinutes(1));
            archive.Write(new ObjectName(Cluster, ObjectKind.Log, first, point), new ObjectHeader(), body => SampleTimeline.WriteEntries(_files, first, point, body), default);
        }
    }

    [Fact]
    public async Task The_archive_is_listed_verified_and_read()
    {
        Assert.Matches(" 97 +│ 2026-01-01T00:04:00.000Z │ +100 ", (await Run("list")).Output);
        Assert.Equal((0, "5 objects, 0 problems\n"), await Run("verify") is var sound ? (sound.ExitCode, sound.Output) : default);
        Assert.Equal($"key1\n{new string('v', 100)}\n", (await Run("get", "key1")).Output);
        Assert.Equal("", (await Run("get", "later1", "--at", "40")).Output);
        Assert.Contains("+ later1 = ", (await Run("diff", "later", "--from", "40")).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Each_command_answers_in_JSON()
    {
        Assert.Equal(97, (await Json("list")).GetProperty("timelines")[0].GetProperty("windows")[0].GetProperty("to").GetProperty("revision").GetInt64());
        Assert.Equal(5, (await Json("verify")).GetProperty("objects").GetInt32());
        Assert.Equal("key1"u8.ToArray(), (await Json("get", "key1")).GetProperty("kvs")[0].GetProperty("key").GetBytesFromBase64());
        Assert.False((await Json("diff", "later1", "--from", "40")).GetProperty("changes")[0].TryGetProperty("before", out _));
        Assert.Equal(Cluster, (await Json("restore", "--data-dir=/new", Token)).GetProperty("parent").GetString());

        async Task<JsonElement> Json(params string[] words) => JsonElement.Parse((await Run([.. words, "-w", "json"])).Output);
    }

    [Fact]
    public async Task A_place_without_an_archive_is_not_listed_as_an_empty_one()
    {
        _files.CreateDirectory("/empty");
        ToolRun run = await Run("list", "--backup-url=file:///empty");
        Assert.Equal((1, "Error: there is no archive at /empty\n"), (run.ExitCode, run.Errors));
    }

    [Fact]
    public async Task A_missing_object_is_told()
    {
        _files.DeleteFile($"/archive/{Cluster}/log/{_files.List($"/archive/{Cluster}/log")[1]}");
        ToolRun run = await Run("verify");
        Assert.Equal(1, run.ExitCode);
        Assert.Contains("is missing", run.Output, StringComparison.Ordinal);
        Assert.Equal(1, (await Run("get", "key1")).ExitCode);
    }

    [Theory]
    [InlineData("base", "nothing can be restored: the archive has no copy of the database")]
    [InlineData("log", "nothing can be restored after revision 1 of")]
    public async Task Verification_fails_if_the_latest_state_cannot_be_restored(string kind, string problem)
    {
        _files.DeleteFile($"/archive/{Cluster}/{kind}/{_files.List($"/archive/{Cluster}/{kind}")[0]}");
        ToolRun run = await Run("verify");
        Assert.Equal(1, run.ExitCode);
        Assert.Contains(problem, run.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_member_of_several_is_restored_to_an_index()
    {
        ToolRun run = await Run("restore", "--data-dir=/new", Token, "--initial-cluster=default=http://localhost:2380,b=http://127.0.0.2:2380", "--to-index=100");
        Assert.Equal(0, run.ExitCode);
        Assert.Matches("^restored revision 97 of 2026-01-01T00:04:00.000Z to /new\nthe cluster [0-9a-f]+ begins at revision 1000000097\n$", run.Output);
    }

    [Fact]
    public async Task A_data_directory_is_restored_with_its_missing_parents()
    {
        ToolRun run = await Run("restore", "--data-dir", "/new/place", "--to-revision", "50", Token);
        Assert.Equal(0, run.ExitCode);
        string revision = Regex.Match(run.Output, "^restored revision 50 of 2026-01-01T00:03:00.000Z to /new/place\nthe cluster [0-9a-f]+ begins at revision ([0-9]{10,})\n$").Groups[1].Value;
        Assert.Equal(["member"], _files.List("/new/place"));
        Assert.EndsWith($", {revision}, {revision}\n", (await ToolRun.Of(_files, "hashkv", "/new/place/member/snap/db")).Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("give all of them --to 48276a8f75b6a87-r97-e100-20260101T000400.000Z", "--data-dir=/new", Token, "--initial-cluster=default=http://localhost:2380,b=http://b:2380", "--to-time=1m")]
    [InlineData("such as --to latest", "--data-dir=/new", "--initial-cluster=default=http://localhost:2380,b=http://127.0.0.2:2380")]
    [InlineData("--to is empty", "--data-dir=/new", "--to=")]
    [InlineData("give --to without", "--data-dir=/new", "--to=5", "--to-index=9")]
    [InlineData("type @1766697855", "--data-dir=/new", "--to-time=1766697855")]
    [InlineData("give it with --to", "--data-dir=/new", "--to-time=48276a8f75b6a87-r97-untimed")]
    [InlineData("neither --to-revision nor --to-time", "--data-dir=/new", Token, "--to-index=9", "--to-revision=5")]
    [InlineData("is in the future", "--data-dir=/new", Token, "--to-time=2999-01-01")]
    [InlineData("does not have the cluster 77, but ", "--data-dir=/new", Token, "--cluster=77")]
    [InlineData("/elsewhere does not exist", "--data-dir=/new", Token, "--backup-url=file:///elsewhere")]
    public async Task An_unsafe_or_impossible_restore_is_refused_with_the_reason(string reason, params string[] words)
    {
        ToolRun run = await Run(["restore", .. words]);
        Assert.NotEqual(0, run.ExitCode);
        Assert.Contains(reason, run.Errors, StringComparison.Ordinal);
        Assert.False(_files.DirectoryExists("/new/member"));
    }

    [Fact]
    public async Task A_new_cluster_with_the_ID_of_an_archived_one_is_refused()
    {
        string log = (await Run("restore", "--data-dir", "/new", Token)).Errors;
        string id = Regex.Match(log, "\"cluster-id\": \"([0-9a-f]+)\"").Groups[1].Value;
        _files.Rename($"/archive/{Cluster}", $"/archive/{id}");
        ToolRun again = await Run("restore", "--data-dir", "/again", Token);
        Assert.Contains("another --initial-cluster-token", again.Errors, StringComparison.Ordinal);
        Assert.False(_files.DirectoryExists("/again"));
    }

    private Task<ToolRun> Run(params string[] words) => ToolRun.Of(_files, ["backup", words[0], "--backup-url", Url, .. words[1..]]);
}
