using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Tenet.Interop.Tests.Processes;
using Tenet.TestSupport.Stores;

namespace Tenet.Interop.Tests.Setup;

/// <summary>A directory that stands for one machine of <c>tenet init</c> or <c>tenet join</c>, on the loopback address.</summary>
internal sealed partial class Installed(string? name) : IAsyncDisposable
{
    private readonly Scratch _scratch = new();

    public int Port { get; set; } = Ports.NextThree();

    public string Url => $"https://127.0.0.1:{Port}";

    public RunningProgram? Member { get; private set; }

    public string this[string path] => _scratch[path];

    /// <summary>Finds a program by its name.</summary>
    public Func<string, ServerBinary> Programs { get; set; } = Binaries.Built;

    public Dictionary<string, string> Variables => field ??= new(ObjectStore.Variables()) { ["TENET_DIR"] = _scratch.Path };

    public string[] Place => [.. name is null ? [] : new[] { "--name", name }, "--host", "127.0.0.1", "--port", $"{Port}"];

    /// <summary>The URL of its directory <c>archive</c>, which this makes.</summary>
    public string Archive() => $"file://{Directory.CreateDirectory(this["archive"])}";

    public static string TokenIn(string printed) => Token().Match(printed).Value;

    /// <summary>Runs a command that ends by itself: with <c>--no-start</c>, or with a refusal.</summary>
    public Task<ToolResult> SetUpAsync(params string[] command) => RunAsync("tenet", [command[0], .. Place, "--no-start", .. command[1..]]);

    /// <summary>A refused command must leave every file as it was. That is not compared while this machine's member writes.</summary>
    /// <returns>What it has said.</returns>
    public async Task<string> RefusesAsync(string expected, params string[] command)
    {
        string[]? before = Member is { HasExited: false } ? null : Files();
        ToolResult result = await SetUpAsync(command);
        Assert.True(result.ExitCode != 0 && result.Errors.Contains(expected, StringComparison.Ordinal), $"{result}");
        if (before is not null)
            Assert.Equal(before, Files());
        return result.Errors;
    }

    /// <summary>All its directories and files, each file with a digest.</summary>
    public string[] Files() =>
    [
        .. Directory.GetFileSystemEntries(_scratch.Path, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
            .Select(static path => File.Exists(path) && new FileInfo(path).Length > 0 ? $"{path} {Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(path)))}" : path),
    ];

    public RunningProgram Start(params string[] command) =>
        Member = RunningProgram.Start(Programs("tenet") with { Variables = Variables }, command is ["take-over" or "overrule", ..] ? command : [command[0], .. Place, .. command[1..]]);

    public async Task KillAtAsync(string file, params string[] command)
    {
        await using RunningProgram killed = Start(command);
        Assert.True(SpinWait.SpinUntil(() => Path.Exists(this[file]), Eventually.Limit), killed.Log);
        await killed.KillAsync();
    }

    /// <returns>The token that it prints, if any.</returns>
    public async Task<string> ServeAsync(params string[] command)
    {
        RunningProgram member = Start(command);
        string last = command[0] == "init" ? "Keep a copy" : " serves at ";
        await Eventually.TrueAsync($"{name} serves", complaint => Task.FromResult(member.Log.Contains(last, StringComparison.Ordinal) || member.HasExited || complaint.Note(member.Log)), TimeSpan.FromMinutes(2));
        Assert.False(member.HasExited, member.Log);
        return TokenIn(member.Log);
    }

    /// <summary>Waits until a file of its directory pki has the other machine's client URL.</summary>
    public Task ListsAsync(string file, Installed other) =>
        Eventually.TrueAsync($"{file} has {other.Url}", () => File.Exists(this[$"pki/{file}"]) && File.ReadAllLines(this[$"pki/{file}"]).Contains(other.Url));

    public RunningProgram StartControl(params string[] command) => RunningProgram.Start(Binaries.Built("tenetctl") with { Variables = Variables }, command);

    public Task<ToolResult> TryControlAsync(params string[] command) => RunAsync("tenetctl", command);

    public async Task<string> ControlAsync(params string[] command)
    {
        ToolResult result = await TryControlAsync(command);
        Assert.True(result.ExitCode == 0, result.Errors);
        return result.Output.Trim();
    }

    public async ValueTask DisposeAsync()
    {
        await (Member?.DisposeAsync() ?? default);
        _scratch.Dispose();
    }
    public Task<ToolResult> RunAsync(string program, params string[] arguments) => Tool.RunAsync(Programs(program).FileName, [.. Programs(program).Prefix, .. arguments], null, Variables);

    [GeneratedRegex(@"tenet1\.\S+")]
    private static partial Regex Token();
}
