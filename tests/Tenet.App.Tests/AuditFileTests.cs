using System.Text;
using Tenet.App.CommandLine;
using Tenet.Hosting.Settings;
using Tenet.Server.Features.Audit;

namespace Tenet.App.Tests;

/// <summary>The file behind <c>--audit-log</c>.</summary>
public sealed class AuditFileTests : IDisposable
{
    private readonly TemporaryDirectory _scratch = new();

    private string Log => _scratch["logs/audit.log"];

    public void Dispose() => _scratch.Dispose();

    [Fact]
    public void Rotation_loses_no_line_and_splits_none()
    {
        AuditOutput output = Open("--audit-log", Log, "--audit-log-rotation-config-json", """{"maxsize": 1}""").Output;
        string[] lines = [.. Enumerable.Range(0, 35).Select(static i => $"{i:00} {new string('x', 100_000)}")];
        foreach (string line in lines)
            output(Encoding.UTF8.GetBytes(line + "\n"));

        string[] files = Directory.GetFiles(_scratch["logs"]);
        Assert.True(files.Length > 1);
        Assert.Equal(lines, files.SelectMany(File.ReadAllLines).Order());
    }

    [LinuxFact]
    public void Lines_go_to_the_named_file_after_it_was_moved_emptied_or_deleted_and_only_its_owner_reads_it()
    {
        AuditOutput output = Open("--audit-log", Log).Output;
        foreach (Action change in (Action[])[() => File.Move(Log, Log + ".1"), () => File.WriteAllText(Log, ""), () => Directory.Delete(_scratch["logs"], recursive: true)])
        {
            output("before\n"u8);
            change();
            output("after\n"u8);
            Assert.Equal("after\n", File.ReadAllText(Log));
            Assert.True(!OperatingSystem.IsWindows() && File.GetUnixFileMode(Log) == (UnixFileMode.UserRead | UnixFileMode.UserWrite));
        }
    }

    [Fact]
    public void A_line_that_a_power_failure_has_cut_does_not_spoil_the_next()
    {
        Directory.CreateDirectory(_scratch["logs"]);
        File.WriteAllText(Log, "whole\ncu");
        Open("--audit-log", Log).Output("next\n"u8);
        Open("--audit-log", Log).Output("last\n"u8);
        Assert.Equal("whole\ncu\nnext\nlast\n", File.ReadAllText(Log));
    }

    [LinuxFact]
    public void A_full_disk_does_not_prevent_the_start_but_a_wrong_path_does()
    {
        AuditOutput output = Open("--audit-log", "/dev/full").Output;
        Assert.Throws<IOException>(() => output("line\n"u8));
        Assert.StartsWith($"--audit-log: cannot open \"{_scratch.Path}\"", Assert.Throws<IOException>(() => Open("--audit-log", _scratch.Path)).Message);
    }

    [Fact]
    public void Prefixes_are_read_as_people_write_them()
    {
        AuditOptions options = Open("--audit-log", Log, "--audit-log-reads", "/a/, /b/*,,*", "--audit-log-strict");
        Assert.Equal(["/a/", "/b/", ""], options.ReadPrefixes.Select(Encoding.UTF8.GetString));
    }

    [Theory]
    [InlineData("--audit-log-strict needs --audit-log", "--audit-log-strict")]
    [InlineData("--audit-log-reads needs --audit-log", "--audit-log-reads=*")]
    [InlineData("must be the path of a file, or stdout", "--audit-log=stderr")]
    [InlineData("name the same file", "--audit-log=./a.log", "--log-outputs=stderr,a.log")]
    [InlineData("--audit-log-rotation-config-json: unknown key \"maxsiz\"", "--audit-log=a.log", "--audit-log-rotation-config-json={\"maxsiz\":1}")]
    public void Flags_that_would_record_nothing_or_the_wrong_thing_are_refused(string message, params string[] flags) =>
        Assert.Contains(message, Assert.Throws<FlagsRefusedException>(() => Configuration.Options(FlagParserTests.Parsed(flags))).Message);

    private static AuditOptions Open(params string[] flags) => AuditFlags.Open(FlagParserTests.Parsed(flags))!;
}
