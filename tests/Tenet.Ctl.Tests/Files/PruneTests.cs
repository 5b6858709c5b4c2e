using System.Text;
using Microsoft.Extensions.Configuration;
using Tenet.Client;
using Tenet.CommandLine;
using Tenet.Ctl.Tests.Undoing;
using Tenet.Extensions.Configuration;
using Tenet.Protocol.Authpb;

namespace Tenet.Ctl.Tests.Files;

/// <summary>Settings from a repository.</summary>
public sealed class PruneTests : IAsyncLifetime
{
    private const string Before = "Discount: 5\nAdmins: [ann, bob, eve]\nHosts: [{Name: a, Port: 1}]\nOld: x\n";
    private const string After = "Discount: 7\nAdmins: [ann, bob]\nHosts: [{Name: a}]\nNew: y\n";
    private const string KeyId = "80732141-ec8f-4b80-af9c-c4d2d1ff8901";

    private readonly TemporaryDirectory _directory = new();
    private Stage _stage = null!;

    public async Task InitializeAsync() => _stage = await Stage.StartAsync();

    public async Task DisposeAsync()
    {
        await _stage.DisposeAsync();
        _directory.Dispose();
    }

    [Fact]
    public async Task The_prefix_becomes_the_file_in_one_revision_and_the_printed_undo_brings_all_back()
    {
        await ImportAsync(Before, "--prefix /app/ -y");
        await _stage.PutAsync("/app0", "outside");
        await _stage.PutAsync($"/app/protection/key-{KeyId}", $"<key id=\"{KeyId}\" version=\"1\" />");
        await using HeldLock held = await _stage.Client.Locks.AcquireAsync("/app/locks/report");
        string[] before = await _stage.KeysAsync();
        (await ImportAsync(After, "--prefix /app/ --prune --check")).Says(7, "3 to delete");
        Assert.Equal(before, await _stage.KeysAsync());

        ToolRun run = (await ImportAsync(After, "--prefix /app/ --prune --values -y")).Says(0, "      - 5\n      + 7\n", "delete  /app/Admins/2\n", "Data Protection (2)");

        Assert.Equal(["/app/Admins/2=eve", "/app/Discount=5", "/app/Hosts/0/Port=1", "/app/Old=x"], before.Except(await _stage.KeysAsync()));
        Assert.Equal(["/app/Discount=7", "/app/New=y"], (await _stage.KeysAsync()).Except(before));
        Assert.Contains($"{held.FencingRevision + 1}", run.Undo);
        (await ImportAsync(After, "--prefix /app/ --prune --check")).Says(0, "Nothing to write");
        (await Stage.RunAsync([.. run.Undo, "-y"])).Says(0);
        Assert.Equal(before, await _stage.KeysAsync());
    }

    [Fact]
    public async Task A_key_with_a_lease_is_named_for_what_becomes_of_it()
    {
        await _stage.GrantAsync(1);
        await _stage.PutAsync("/app/gone", "x", lease: 1);
        await _stage.PutAsync("/app/same", "x", lease: 1);

        ToolRun run = (await ImportAsync("same: x\n", "--prefix /app/ --prune -y")).Says(0, "a registration (1):\n  /app/gone\n", "never expire (1):\n  /app/same\n");

        Assert.DoesNotContain("Kept", run.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_rollback_deletes_no_key_of_data_protection_but_brings_one_back_and_an_export_warns_of_it()
    {
        long written = await _stage.PutAsync($"/app/key-{KeyId}", $"<key id=\"{KeyId}\" version=\"1\" />");

        (await _stage.RunAsync("rollback /app/ --to 1 -y")).Says(0, "Data Protection needs them", "Nothing to write");
        (await _stage.RunAsync("export /app/")).Says(0, "1 key of Data Protection");

        await _stage.DeleteAsync("/app/");
        (await _stage.RunAsync($"rollback /app/ --to {written} -y")).Says(0, "Created 1");
    }

    [Theory]
    [InlineData("{}", "has no keys")]
    [InlineData("[]", "has no keys")]
    [InlineData("/app/a: 1", "Add --strip-prefix /app/,")]
    public async Task A_file_that_would_empty_the_prefix_is_refused(string file, string refusal)
    {
        await _stage.PutAsync("/app/a", "1");

        (await ImportAsync(file, "--prefix /app/ --prune -y")).Says(3, refusal);

        (await ImportAsync("/app/a: 1", "--prefix /app/ --strip-prefix /app/ --prune --check")).Says(0);
    }

    [Fact]
    public async Task The_undo_reaches_deleted_keys_outside_the_folder_of_the_files_keys()
    {
        await _stage.PutAsync("/app/other", "kept");

        ToolRun run = (await ImportAsync("Only:\n  One: 1\n", "--prefix /app/ --prune -y")).Says(0, "deleted 1");

        (await Stage.RunAsync([.. run.Undo, "-y"])).Says(0);
        Assert.Equal(["/app/other=kept"], await _stage.KeysAsync());
    }

    [Fact]
    public async Task Without_the_flag_only_what_is_left_of_arrays_is_deleted_and_the_undo_brings_it_back()
    {
        await ImportAsync(Before, "--prefix /app/ -y");
        string[] before = await _stage.KeysAsync();
        (await ImportAsync("Admins: [ann, bob]\n", "--prefix /app/ --check")).Says(7, "delete  /app/Admins/2\n");
        (await ImportAsync("Admins: [ann, bob]\n", "--prefix /app/ --only-new -y")).Says(0, "Nothing to write");

        ToolRun run = (await ImportAsync(After, "--prefix /app/ -y")).Says(0, "deleted 2");

        Assert.Equal(["/app/Admins/0=ann", "/app/Admins/1=bob", "/app/Discount=7", "/app/Hosts/0/Name=a", "/app/New=y", "/app/Old=x"], await _stage.KeysAsync());
        (await ImportAsync(After, "--prefix /app/ --check")).Says(0);
        (await Stage.RunAsync([.. run.Undo, "-y"])).Says(0);
        Assert.Equal(before, await _stage.KeysAsync());
    }

    [Theory]
    [InlineData("S: {A: null}", "")]
    [InlineData("S:\n  A:\n", "")]
    [InlineData("S: {A: []}", "/app/S/A=")]
    [InlineData("S: {A: [x]}", "/app/S/A/0=x")]
    [InlineData("S: {A: [null, {}]}", "")]
    [InlineData("S: {A: [x], 'A:B': null, 'A:1': [y]}", "/app/S/A/0=x /app/S/A/1/0=y")]
    [InlineData("S: {A: {}}", "/app/S/A=old /app/S/A/0=old /app/S/A/B/C=old")]
    public async Task An_array_or_a_null_replaces_its_name_and_all_below_it_but_no_neighbour(string file, string left)
    {
        string[] neighbours = ["/app/S/A-=old", "/app/S/A0=old", "/app/S/B=old"];
        foreach (string key in (string[])["A", "A/0", "A/B/C", "A-", "A0", "B"])
            await _stage.PutAsync($"/app/S/{key}", "old");
        string[] before = await _stage.KeysAsync();

        ToolRun run = (await ImportAsync(file, "--prefix /app/ -y")).Says(0);

        Assert.Equal(neighbours.Concat(left.Split(' ', StringSplitOptions.RemoveEmptyEntries)).ToHashSet(), [.. await _stage.KeysAsync()]);
        if (run.Out.Contains("To undo", StringComparison.Ordinal))
            (await Stage.RunAsync([.. run.Undo, "-y"])).Says(0);
        Assert.Equal(before, await _stage.KeysAsync());
    }

    [Fact]
    public async Task A_held_lock_is_neither_deleted_by_a_null_nor_robbed_of_its_lease()
    {
        await _stage.GrantAsync(10);
        await _stage.PutAsync("/app/locks/report/a", "", lease: 10);

        (await ImportAsync("app: {locks: null}", "--prefix / -y")).Says(0, "belong to locks", "Nothing to write");
        (await ImportAsync("/app/locks/report/a: ''", "-y")).Says(0, "belong to locks", "Nothing to write");
    }

    [Theory]
    [InlineData("Hosts/")]
    [InlineData("Hosts")]
    public async Task An_array_never_replaces_the_whole_prefix(string stripped)
    {
        await _stage.PutAsync("/other", "kept");

        (await ImportAsync("Hosts: [a]", $"--strip-prefix {stripped} -y")).Says(3, "leaves nothing of the name");

        Assert.Equal(["/other=kept"], await _stage.KeysAsync());
    }

    [Fact]
    public async Task A_user_who_cannot_see_what_a_null_replaces_writes_nothing()
    {
        await Undoing.Users.EnableAsync(_stage.Client, ("writer", Permission.Types.Type.Readwrite));

        (await ImportAsync("a: {x: 1}\nb: null", "--prefix / -y --user writer:password")).Says(1, "must be allowed to read those. Nothing was written");
    }

    [Theory]
    [InlineData("--prune", false, false)]
    [InlineData("--prune", true, true)]
    [InlineData("", true, false)]
    [InlineData("--values", false, true)]
    [InlineData("--prune --values=false", true, false)]
    [InlineData("--prune -w json", true, false)]
    public async Task Values_are_shown_only_to_a_terminal_or_as_asked(string flags, bool isTerminal, bool isShown)
    {
        await _stage.PutAsync("/app/Password", "old-secret");
        await File.WriteAllTextAsync(_directory["a.yaml"], "Password: new-secret\n");
        using MemoryStream answer = new("y\n"u8.ToArray()), printed = new();
        string[] words = $"--endpoints={_stage.Endpoint} --command-timeout=30s import {_directory["a.yaml"]} --prefix /app/ {flags}".TrimEnd().Split(' ');

        Assert.Equal(0, await CommandTree.Create().RunAsync(words, new CommandConsole(answer, printed, printed) { InputIsTerminal = true, OutputIsTerminal = isTerminal }));

        Assert.Equal(isShown, Encoding.UTF8.GetString(printed.ToArray()).Contains("-secret", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("--prune", "--prune needs --prefix")]
    [InlineData("--prune --prefix=", "--prune needs --prefix")]
    [InlineData("--prune --prefix /app", "must end with a separator")]
    [InlineData("--prune --prefix /app/ --only-new", "choose one")]
    public async Task What_is_deleted_must_be_named(string flags, string refusal) => (await ImportAsync(After, $"{flags} -y")).Says(128, refusal);

    [Theory]
    [InlineData("utf-8", "# a comment\r\nA:\r\n  B: 1\r\nC: [x, {D: é}]\r\n")]
    [InlineData("utf-16", "A:\n  B: 1\n")]
    [InlineData("utf-32", "---\nA: &a {B: 1}\nC:\n  <<: *a\n  D: ~\n...\n---\n")]
    [InlineData("utf-8", "A:\n  B: 1\n---\nC: 2\n")]
    [InlineData("utf-8", "A:\n  B: 1\n  b: 2\n")]
    [InlineData("utf-8", "A:\n  B: !vault secret\n")]
    [InlineData("utf-8", "A:\n  B: {{ template }}\n")]
    [InlineData("utf-8", "A:\n  B:\u00a01\nC:\n  D: 2\n")]
    [InlineData("latin1", "A:\n  B: é\n")]
    public async Task The_provider_and_an_import_read_a_yaml_file_alike_or_refuse_the_same_line(string name, string text)
    {
        Encoding encoding = Encoding.GetEncoding(name);
        byte[] file = [.. encoding.GetPreamble(), .. encoding.GetBytes(text)];
        await File.WriteAllBytesAsync(_directory["a.yaml"], file);
        await _stage.Client.Kv.PutAsync("/whole/", file);

        ToolRun import = await _stage.RunAsync($"import {_directory["a.yaml"]} --prefix /keys/ -y");

        if (import.ExitCode == 0)
        {
            Assert.Contains("A:B=1", Settings("/keys/", TenetValueFormat.Text));
            Assert.Equal(Settings("/keys/", TenetValueFormat.Text), Settings("/whole/", TenetValueFormat.Yaml));
            return;
        }

        string cause = import.Error.Split("a.yaml: ")[1].Split(". ")[0];
        Assert.StartsWith("line ", cause, StringComparison.Ordinal);
        Assert.Contains(cause.Replace('/', ':'), Assert.Throws<FormatException>(() => Settings("/whole/", TenetValueFormat.Yaml)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_name_that_a_colon_splits_is_noted() => (await ImportAsync("Hosts:\n  10.0.0.1:8080: up\n", "--dry-run")).Says(0, "A colon in a name", "line 2");

    private string[] Settings(string prefix, TenetValueFormat format)
    {
        IConfigurationRoot root = new ConfigurationBuilder().AddTenet(_stage.Client, prefix, options => options.Format = format).Build();
        using IDisposable stop = (IDisposable)root;
        return [.. root.AsEnumerable().Where(static one => one.Value is not null).Select(static one => $"{one.Key}={one.Value}").Order(StringComparer.Ordinal)];
    }

    private async Task<ToolRun> ImportAsync(string text, string flags)
    {
        await File.WriteAllTextAsync(_directory["a.yaml"], text);
        return await _stage.RunAsync($"import {_directory["a.yaml"]} {flags}");
    }
}
