using System.Text;
using System.Text.Json.Nodes;
using Tenet.CommandLine;
using Tenet.Ctl;
using Tenet.Interop.Tests.Clusters;

namespace Tenet.Interop.Tests.Findings;

/// <summary>A person on call, who runs <c>tenetctl status</c> until it says what is expected.</summary>
internal sealed class Observer(Func<string[], Task<ToolResult>> tenetctl)
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private static readonly string[] States = ["well", "impaired", "unknown"];

    /// <summary>What happens between two looks.</summary>
    public Func<Task> Meanwhile { get; set; } = static () => Task.CompletedTask;

    public static Observer Of(Cluster cluster, params string[] flags) => At(string.Join(',', cluster.Members.Select(static member => member.ClientUrl)), flags);

    /// <summary>The tool runs in this process, because it runs hundreds of times.</summary>
    public static Observer At(string endpoints, params string[] flags) => new(async words =>
    {
        using MemoryStream output = new();
        using MemoryStream errors = new();
        int code = await CommandTree.Create().RunAsync(["--endpoints", endpoints, .. flags, .. words], new CommandConsole(Stream.Null, output, errors));
        return new(code, Encoding.UTF8.GetString(output.ToArray()), Encoding.UTF8.GetString(errors.ToArray()));
    });

    /// <summary>Repeats a command until it succeeds.</summary>
    public Task<string> RunsAsync(params string[] words) => Eventually.GetAsync($"{string.Join(' ', words)} succeeds", async complaint =>
    {
        ToolResult result = await tenetctl(words);
        complaint.Text = $"{result}";
        return result.ExitCode == 0 ? result.Output : null;
    });

    /// <summary>Waits for findings, each given as LEVEL CODE.</summary>
    public Task<JsonNode> SeesAsync(params string[] findings) => UntilAsync($"it has {string.Join(", ", findings)}", status => !findings.Except(FindingsOf(status)).Any());

    /// <summary>Waits until there is no finding but these, not even for information.</summary>
    public Task<JsonNode> SeesOnlyAsync(params string[] findings) =>
        UntilAsync($"it has only [{string.Join(", ", findings)}]", status => findings.Order().SequenceEqual(FindingsOf(status).Order()));

    public Task<JsonNode> SeesWellAsync() => UntilAsync("it says well", static status => $"{status["state"]}" == "well");

    /// <summary>Runs a command of a finding's remedy, with further words in place of its placeholders.</summary>
    public Task<string> FollowsAsync(JsonNode status, string code, int number = 0, params string[] more)
    {
        string remedy = $"{status["findings"]!.AsArray().Single(finding => $"{finding!["code"]}" == code)!["remedy"]}";
        string command = remedy.Split('`').Where(static part => part.StartsWith("tenetctl ", StringComparison.Ordinal)).ElementAt(number);
        return RunsAsync([.. command.Split(' ').Skip(1).Where(static word => !word.All(char.IsAsciiLetterUpper)), .. more]);
    }

    public static string[] Column(JsonNode status, string name) => [.. status["members"]!.AsArray().Select(member => $"{member![name]}")];

    private static IEnumerable<string> FindingsOf(JsonNode status) => status["findings"]!.AsArray().Select(static finding => $"{finding!["level"]} {finding["code"]}");

    private Task<JsonNode> UntilAsync(string what, Func<JsonNode, bool> holds) => Eventually.GetAsync(what, async complaint =>
    {
        ToolResult result = await tenetctl(["status", "-w", "json"]);
        Assert.True(result.Output.Length > 0, result.Errors);
        JsonNode status = JsonNode.Parse(complaint.Text = result.Output)!;
        Assert.Equal(States[result.ExitCode], $"{status["state"]}");
        if (holds(status))
            return status;
        await Meanwhile();
        await Task.Delay(500);
        return null;
    }, Limit);
}
