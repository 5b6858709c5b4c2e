using System.Text;
using Microsoft.Extensions.Configuration;
using Tenet.CommandLine;
using Tenet.Hosting;

namespace Tenet.Ctl.Tests.Files;

/// <summary><c>export</c> and <c>import</c> against a running member.</summary>
public sealed class ExportImportTests : IAsyncLifetime
{
    private const int RequestBytesMax = 100_000;

    private readonly TemporaryDirectory _directory = new();
    private TenetMember _member = null!;
    private string _endpoint = "";

    public async Task InitializeAsync()
    {
        TenetOptions options = TenetOptions.InMemory();
        _member = await TenetMember.StartAsync(options with
        {
            ListenClientUrls = [Server.EtcdUrl.Parse("http://127.0.0.1:0")],
            Member = options.Member with { MaxRequestBytes = RequestBytesMax, MaxTransactionOperations = 20 },
        });
        _endpoint = _member.Urls[0];
    }

    public async Task DisposeAsync()
    {
        await _member.DisposeAsync();
        _directory.Dispose();
    }

    [Theory]
    [InlineData("keys.json", "{")]
    [InlineData("keys.yml", "!!binary")]
    public Task Any_bytes_come_back_after_they_were_deleted(string name, string beginning) => RoundTripAsync(name, beginning);

    [Fact]
    public async Task An_application_gets_the_same_settings_from_the_imported_keys_as_from_appsettings_json()
    {
        const string Settings = """
            // Saved by Visual Studio
            {
              "Logging": { "LogLevel": { "Default": "Warning", "Microsoft.AspNetCore": "None", }, },
              "logging": { "Console:IncludeScopes": true }, /* the same section */
              "Hosts": ["a", null, { "Port": 80, "Tags": [[false], []] }],
              "Rate": 1.10, "Rate:Max": 1e3, "Nothing": null, "Empty": {}, "None": [], "Blank": "", "Word": "null",
              "Zürich": { "Path": "C:\\data\r\n", "Key": "base64:/w==" },
            }
            """;
        string path = _directory["appsettings.json"];
        await File.WriteAllTextAsync(path, Settings.ReplaceLineEndings("\r\n"), Encoding.UTF8);
        await RunAsync("import", path, "--prefix=app/", "--yes");

        Assert.Equal("Warning\n", await RunAsync("get", "app/Logging/LogLevel/Default", "--print-value-only"));
        Assert.Equal(Values(new ConfigurationBuilder().AddJsonFile(path)), Values(new ConfigurationBuilder().AddTenet(_endpoint, "app/")));

        static string[] Values(IConfigurationBuilder builder)
        {
            using ConfigurationRoot root = (ConfigurationRoot)builder.Build();
            return [.. root.AsEnumerable().Where(static one => one.Value is not null).Select(static one => $"{one.Key.ToUpperInvariant()}={one.Value}").Order(StringComparer.Ordinal)];
        }
    }

    [Fact]
    public async Task An_env_file_on_standard_input_is_written_only_if_every_line_is_clear()
    {
        (int code, _, string said) = await TryAsync("A=1\nB=$A\n", "import", "-", "--yes");
        Assert.Equal((ExitCode.InvalidInput, ""), (code, await AllAsync()));
        Assert.Contains("standard input: line 2: ", said);
        Assert.Contains("Note: The file is read as a .env file.", (await TryAsync("A=1\nB='$A'\n", "import", "-", "--yes")).Error);
        Assert.Equal("A\n1\nB\n$A\n", await AllAsync());
    }

    [RealEtcdFact]
    public async Task Both_work_against_etcd()
    {
        using RealEtcd etcd = new(_directory["etcd"], $"--max-request-bytes={RequestBytesMax}", "--max-txn-ops=20");
        _endpoint = etcd.ClientUrl;
        await RoundTripAsync("keys.json", "{");
        await A_value_above_the_limit_of_requests_is_found_before_the_first_write();
    }

    [Fact]
    public async Task An_export_is_of_one_prefix_and_one_revision_and_says_that_leases_are_lost()
    {
        await RunAsync("put", "/app/a", "old");
        await RunAsync("put", "/app/a", "new");
        await RunAsync("put", "/app/lock", "held", "--lease", await GrantAsync());
        await RunAsync("put", "/apple", "other");
        Assert.Equal((0, "/app/a: \"old\"\n", "Exported 1 key at revision 2.\nPoint: r2\n"), Points.Short(await TryAsync("", "export", "/app/", "--format=yaml", "--rev=2")));
        Assert.Equal("/app/a: \"old\"\n", await RunAsync("export", "/app/", "--format=yaml", "--at=2"));
        (_, string file, string said) = await TryAsync("", "export", "/app/");
        Assert.Equal("{\n  \"/app/a\": \"new\",\n  \"/app/lock\": \"held\"\n}\n", file);
        Assert.Contains("The file keeps no leases. 1 key had one", said);
    }

    [LinuxFact]
    public async Task A_file_is_private_and_an_export_that_fails_leaves_the_older_one()
    {
        string path = _directory["keys.json"];
        await RunAsync("put", "a", "1");
        await RunAsync("put", "a", "2");
        await RunAsync("export", "-o", path);
        if (!OperatingSystem.IsWindows())
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(path));
        await RunAsync("compaction", "3");
        Assert.Equal(
            (1, "", "Error: revision 2 has been compacted, and the oldest that is left is 3. The member has no archive (--backup-url). "
                + "Choose revision 3 or a later one, or take the keys from a backup\n"),
            await TryAsync("", "export", "-o", path, "--rev=2"));
        Assert.Equal("{\n  \"a\": \"2\"\n}\n", await File.ReadAllTextAsync(path));
        Assert.Equal([path], Directory.GetFiles(_directory.Path));
    }

    [Fact]
    public async Task An_export_to_a_full_disk_says_so()
    {
        await RunAsync("put", "a", "1");
        using FullDisk output = new();
        using MemoryStream error = new();
        Assert.Equal(6, await CommandTree.Create(null).RunAsync(["--endpoints", _endpoint, "export"], new CommandConsole(Stream.Null, output, error)));
        Assert.Equal("Error: cannot write the export: No space left on device\n", Encoding.UTF8.GetString(error.ToArray()));
    }

    [Fact]
    public async Task The_preview_lists_new_changed_and_equal_keys_and_nothing_is_written_without_a_yes()
    {
        const string File = "new: 1\nchanged: 2\nequal: 3";
        await RunAsync("put", "changed", "0");
        await RunAsync("put", "equal", "3");
        (int code, string preview, _) = await TryAsync(File, "import", "-", "--dry-run");
        Assert.Equal(0, code);
        Assert.Contains("  create  new  (1 B)\n  change  changed  (1 B)\n\nEqual, and not written (1):\n  equal\n", preview);
        Assert.Equal(1, (await TryAsync(File, "import", "-")).ExitCode);
        Assert.Equal("changed\n0\nequal\n3\n", await AllAsync());
        Assert.Equal(0, (await TryAsync(File, "import", "-", "--yes", "--only-new")).ExitCode);
        Assert.Equal("changed\n0\nequal\n3\nnew\n1\n", await AllAsync());
        Assert.Contains(" rollback --only 5 --cluster-id ", (await TryAsync(File, "import", "-", "--yes")).Out);
        Assert.Equal("changed\n2\nequal\n3\nnew\n1\n", await AllAsync());
    }

    [Fact]
    public async Task A_key_that_changes_while_the_question_is_open_is_not_overwritten()
    {
        await File.WriteAllTextAsync(_directory["keys.yaml"], "a: file\nb: file");
        using LateAnswer answer = new(() => RunAsync("put", "a", "theirs").GetAwaiter().GetResult());
        (int code, string said, _) = await TryAsync(answer, isTerminal: true, ["import", _directory["keys.yaml"]]);
        Assert.Equal(1, code);
        Assert.Contains("changed after the preview (1):\n  a\n", said);
        Assert.Equal("a\ntheirs\nb\nfile\n", await AllAsync());
    }

    [Fact]
    public async Task Keys_get_another_prefix()
    {
        string[] move = ["import", "-", "--yes", "--strip-prefix=/staging/", "--prefix=/production/"];
        Assert.Contains("line 2: The key \"/other\" does not begin with \"/staging/\"", (await TryAsync("/staging/a: 1\n/other: 2", move)).Error);
        Assert.Equal("", await AllAsync());
        await TryAsync("/staging/a: 1", move);
        Assert.Equal("/production/a\n1\n", await AllAsync());
    }

    [Fact]
    public async Task No_lease_stays_on_an_imported_key_whether_its_value_changes_or_not()
    {
        string lease = await GrantAsync();
        await RunAsync("put", "a", "1", "--lease", lease);
        await RunAsync("put", "b", "1", "--lease", lease);
        Assert.Equal(7, (await TryAsync("a: 1", "import", "-", "--check")).ExitCode);
        Assert.Contains("Nothing to write", (await TryAsync("a: 1\nb: 2", "import", "-", "--only-new")).Out);
        Assert.Contains("lose their lease, and then never expire (2):\n  a\n  b\n", (await TryAsync("a: 1\nb: 2", "import", "-", "--yes")).Out);
        await RunAsync("lease", "revoke", lease);
        Assert.Equal("a\n1\nb\n2\n", await AllAsync());
    }

    [Fact]
    public async Task A_mistake_late_in_the_file_is_found_before_the_first_write()
    {
        string file = string.Concat(Enumerable.Range(0, 250).Select(static i => $"/app/{(i == 180 ? 170 : i)}: v{i}\n"));
        Assert.Equal(
            (3, "", "Error: standard input: line 181: The key \"/app/170\" is also in line 171. Remove one of the two. Nothing was written.\n"), await TryAsync(file, "import", "-", "--yes"));
        Assert.Contains("Add --base64=text", (await TryAsync("a: base64:YQ==", "import", "-", "--yes")).Error);
        Assert.Equal("", await AllAsync());
        await TryAsync("a: base64:YQ==", "import", "-", "--yes", "--base64=text");
        Assert.Equal("a\nbase64:YQ==\n", await AllAsync());
    }

    [Fact]
    public async Task A_value_above_the_limit_of_requests_is_found_before_the_first_write()
    {
        await RunAsync("put", "/large", "small");
        string before = await RunAsync("export", "--format=yaml");
        (int code, _, string error) = await TryAsync($"/first: 1\n/large: {new string('x', RequestBytesMax)}", "import", "-", "--yes");
        Assert.Equal(3, code);
        Assert.Contains("line 2: The value of \"/large\", the largest of the file, has 100,000 bytes.", error);
        string fits = $"/large: {new string('x', RequestBytesMax - 200)}";
        Assert.Equal(0, (await TryAsync(fits, "import", "-", "--dry-run")).ExitCode);
        Assert.Equal(before, await RunAsync("export", "--format=yaml"));
        Assert.Equal(0, (await TryAsync(fits, "import", "-", "--yes")).ExitCode);
    }

    [Fact]
    public async Task A_user_needs_only_the_permissions_for_the_keys_and_is_not_asked_for_the_password_in_the_export()
    {
        string[] setup =
        [
            "put /b secret", "user add root:r", "user grant-role root root", "user add app:p", "role add app", "user grant-role app app",
            "role grant-permission app readwrite /a/ --prefix", "role grant-permission app readwrite /c/ --prefix", "auth enable",
        ];
        foreach (string line in setup)
            await RunAsync(line.Split(' '));
        Assert.Equal(0, (await TryAsync("/a/1: x\n/c/1: y", "import", "-", "--yes", "--user=app:p")).ExitCode);
        Assert.Equal((1, "", "Error: etcdserver: permission denied. Nothing was written\n"), await TryAsync("/a/2: x\n/b: y", "import", "-", "--yes", "--user=app:p"));
        Assert.Equal("/a/1: \"x\"\n", (await TryAsync("p\n", "export", "/a/", "--format=yaml", "--user=app")).Out);
        Assert.Equal((1, "", "Error: etcdserver: permission denied\n"), await TryAsync("", "export", "--user=app:p"));
    }

    [Fact]
    public async Task An_export_that_fails_early_loses_no_line_of_standard_error()
    {
        string missing = _directory["missing.pem"];
        (int exitCode, string output, string error) = await TryAsync("", "export", "--debug", "--cacert", missing);
        Assert.NotEqual(0, exitCode);
        Assert.Empty(output);
        Assert.Contains($"\nETCDCTL_CACERT={missing}\n", error);
    }

    private async Task RoundTripAsync(string name, string beginning)
    {
        Random random = new(7);
        string Bytes(int length) => Convert.ToBase64String([.. Enumerable.Range(0, length).Select(_ => (byte)random.Next(256))]);
        string original = string.Concat(Enumerable.Range(0, 300).Select(i => $"!!binary \"{Bytes(9)}\": !!binary \"{Bytes(i)}\"\n"));
        Assert.Equal(0, (await TryAsync(original, "import", "-", "--yes")).ExitCode);
        string before = await RunAsync("get", "", "--prefix", "--hex");
        Assert.Equal(600, before.Count('\n'));
        await RunAsync("export", "-o", _directory[name]);
        Assert.StartsWith(beginning, await File.ReadAllTextAsync(_directory[name]));
        await RunAsync("del", "", "--prefix");
        Assert.Contains("Created 300, changed 0", await RunAsync("import", _directory[name], "--yes"));
        Assert.Equal(before, await RunAsync("get", "", "--prefix", "--hex"));
        Assert.Contains("300 equal.\nNothing to write.", (await TryAsync(await RunAsync("get", "", "--prefix", "-w", "json"), "import", "-")).Out);
    }

    private async Task<string> GrantAsync() => (await RunAsync("lease", "grant", "3600")).Split(' ')[1];

    private Task<string> AllAsync() => RunAsync("get", "", "--prefix");

    private async Task<string> RunAsync(params string[] words)
    {
        (int code, string output, string error) = await TryAsync("", words);
        Assert.True(code == 0, error);
        return output;
    }

    private Task<(int ExitCode, string Out, string Error)> TryAsync(string input, params string[] words) => TryAsync(new MemoryStream(Encoding.UTF8.GetBytes(input)), isTerminal: false, words);

    private async Task<(int ExitCode, string Out, string Error)> TryAsync(Stream input, bool isTerminal, string[] words)
    {
        using MemoryStream output = new();
        using MemoryStream error = new();
        int code = await CommandTree.Create(null).RunAsync(["--endpoints", _endpoint, "--command-timeout=60s", .. words], new CommandConsole(input, output, error) { InputIsTerminal = isTerminal });
        return (code, Encoding.UTF8.GetString(output.ToArray()), Encoding.UTF8.GetString(error.ToArray()));
    }

    private sealed class FullDisk : MemoryStream
    {
        public override void Write(byte[] buffer, int offset, int count) => throw new IOException("No space left on device");
    }

    /// <summary>Says yes, after something else has happened.</summary>
    private sealed class LateAnswer(Action meanwhile) : MemoryStream("y\n"u8.ToArray())
    {
        public override int Read(byte[] buffer, int offset, int count)
        {
            if (Position == 0)
                meanwhile();
            return base.Read(buffer, offset, count);
        }
    }
}
