using System.Diagnostics;
using System.Text;
using System.Text.RegularExpressions;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Shipped.Runtime;

namespace Tenet.Interop.Tests.Shipped.Pages;

/// <summary>Types the commands of the tutorial and of the concepts into a shell, and compares what they print with the page.</summary>
public sealed partial class TranscriptTests
{
    private const string Prompt = "the command has ended";

    public static TheoryData<string> Concepts =>
    [
        .. Directory.GetFiles(ShippedFiles.PathOf("docs/concepts")).Select(static path => Path.GetRelativePath(SourceTree.Root, path)).Where(static page => Steps(page).Any()).Order(),
    ];

    [ShippedFact]
    public Task The_tutorial_shows_what_its_commands_print() => TypeAsync(Steps("docs/tutorial.md"));

    [ShippedTheory]
    [MemberData(nameof(Concepts))]
    public Task A_concept_shows_what_its_commands_print(string page) =>
        TypeAsync([new("(tenet &> member.log &)", []), new("tenetctl status", ["WELL  The only member answers and leads.", "..."]), .. Steps(page)]);

    private static async Task TypeAsync(IEnumerable<Step> steps)
    {
        using Scratch scratch = new();
        string programs = string.Join(':', ((string[])["tenet", "tenetctl", "tenetutl"]).Select(static name => Path.GetDirectoryName(Binaries.Built(name).Path)));

        // The pages use fixed ports, so the shell has a network of its own. Its processes end with it.
        using Process shell = Tool.Start("unshare", ["--net", "--pid", "--kill-child", "bash"], new Dictionary<string, string> { ["HOME"] = scratch.Path });
        try
        {
            await RunAsync(shell, $"exec 2>&1; ip link set lo up; cd; PATH={programs}:$PATH");
            foreach (Step step in steps)
                await RequireAsync(shell, step);
        }
        finally
        {
            shell.StandardInput.Close();
            await shell.WaitForExitAsync().WaitAsync(Eventually.Limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            shell.Kill();
        }
    }

    /// <summary>A person types more slowly than this test. So a command that only looks is repeated until a start or an election is over.</summary>
    private static Task RequireAsync(Process shell, Step step) => Eventually.TrueAsync($"`{step.Command}` prints what the page shows", async complaint =>
    {
        string output = await RunAsync(shell, step.Command);
        string pattern = string.Concat(step.Output.Select(static line => line == "..." ? @"(.*\n)*" : Regex.Escape(Comparable(line))));
        if (Regex.IsMatch(string.Concat(output.Split('\n').Select(Comparable)), $@"\A{pattern}\z"))
            return true;
        Assert.True(OnlyLooks().IsMatch(step.Command), $"$ {step.Command}\n{output}\nThe page shows:\n{string.Join('\n', step.Output)}");
        return complaint.Note(output);
    });

    private static async Task<string> RunAsync(Process shell, string command)
    {
        // Without its own input, a command could read the next ones.
        await shell.StandardInput.WriteAsync($"{{ {command}\n}} </dev/null; echo; echo {Prompt}\n");
        StringBuilder output = new();
        while (await shell.StandardOutput.ReadLineAsync().WaitAsync(TimeSpan.FromMinutes(1)) is { } line and not Prompt)
            output.AppendLine(line);
        return output.ToString();
    }

    /// <summary>The line without what differs from run to run, and with its end. An empty line does not count.</summary>
    private static string Comparable(string line) => string.IsNullOrWhiteSpace(line) ? "" : Blanks().Replace(Varying().Replace(line, "~"), " ").Trim() + "\n";

    /// <summary>A block of <c>sh</c> is one command that prints nothing. In a block of <c>console</c>, a command begins with $ and goes on with &gt;.</summary>
    private static IEnumerable<Step> Steps(string page)
    {
        foreach (Match block in Block().Matches(ShippedFiles.Text(page)))
        {
            if (block.Groups["language"].Value == "sh")
                yield return new(block.Groups["text"].Value, []);
            foreach (Match step in CommandAndOutput().Matches(block.Groups["text"].Value))
                yield return new(step.Groups["command"].Value.Replace("\n> ", "\n").Replace("\n>", "\n"), step.Groups["output"].Value.Split('\n'));
        }
    }

    [GeneratedRegex(@"^```(?<language>sh|console)\n(?<text>.*?)^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Block();

    [GeneratedRegex(@"^\$ (?<command>(.*\\\n)*.*(\n>( .*)?)*)\n(?<output>((?!\$ ).*\n)*)", RegexOptions.Multiline)]
    private static partial Regex CommandAndOutput();

    /// <summary>Points, times, IDs, the version, sizes of the database, and who has won the election.</summary>
    [GeneratedRegex(@"-e\d+-\d{8}T[\d.]+Z|\d{4}-\d\d-\d\dT[\d:.]+Z|\b[\da-f]{10,}\b|(?<=Tenet )\d\S*|\d+ kB|(?<=ok +)(leader|follower)")]
    private static partial Regex Varying();

    [GeneratedRegex(@"\s+")]
    private static partial Regex Blanks();

    [GeneratedRegex(@"^(\w+=\S+ )?(tenetctl (status|get|history)|cat)\b")]
    private static partial Regex OnlyLooks();

    private sealed record Step(string Command, string[] Output);
}
