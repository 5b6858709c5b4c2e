using System.Text;
using Tenet.CommandLine;

namespace Tenet.Reference.Tests;

public sealed class StrayArgumentTests
{
    /// <summary>The commands that use more than one argument. Those without a number use all, or refuse the rest themselves.</summary>
    private static readonly Dictionary<string, int?> Several = new()
    {
        ["tenet check-settings"] = null,
        ["tenet help"] = null,
        ["tenet take-over"] = null,
        ["tenetctl context add"] = 2,
        ["tenetctl del"] = 2,
        ["tenetctl elect"] = 2,
        ["tenetctl get"] = 2,
        ["tenetctl help"] = null,
        ["tenetctl lock"] = null,
        ["tenetctl member add"] = null,
        ["tenetctl migrate"] = null,
        ["tenetctl put"] = 2,
        ["tenetctl role grant-permission"] = 4,
        ["tenetctl role revoke-permission"] = 3,
        ["tenetctl user grant-role"] = 2,
        ["tenetctl user revoke"] = 2,
        ["tenetctl user revoke-role"] = 2,
        ["tenetctl watch"] = null,
        ["tenetutl bbolt dump"] = null,
        ["tenetutl bbolt get"] = null,
        ["tenetutl bbolt keys"] = null,
        ["tenetutl bbolt page"] = null,
        ["tenetutl bbolt page-item"] = 3,
        ["tenetutl bbolt stats"] = 2,
        ["tenetutl help"] = null,
        ["tenetutl snapshot salvage"] = 2,
        ["tenetutl usage"] = 2,
    };

    [Theory]
    [MemberData(nameof(Programs.Names), MemberType = typeof(Programs))]
    public async Task No_command_runs_with_more_arguments_than_it_uses(string name)
    {
        CommandProgram program = Programs.Create(name);
        foreach (Command command in program.Root.WithAllBelow())
        {
            if (Several.GetValueOrDefault(command.Path, command.Use.IndexOfAny(['<', '[']) < 0 ? 0 : 1) is not { } most)
                continue;
            if (command.Run is not null)
                command.Run = static invocation => throw new InvalidOperationException($"{invocation.Command.Path} runs with {invocation.Arguments.Count} arguments");
            bool showsNone = command.Commands.Count > 0 || command.Use.Split(' ', 2) is [_, "[options]" or "--data-dir {output dir} [options]"];
            string[] words = [.. command.Path.Split(' ')[1..], "--", .. Enumerable.Repeat("s3cret", showsNone ? 1 : most + 1)];
            using MemoryStream output = new();
            using MemoryStream error = new();

            int code = await program.RunAsync(words, new CommandConsole(Stream.Null, output, error));

            string text = Encoding.UTF8.GetString(error.ToArray());
            Assert.True(code != 0 && output.Length == 0 && text.StartsWith("Error: ", StringComparison.Ordinal), $"{command.Path} ends with {code}: {text}");
            Assert.DoesNotContain("required flag", text, StringComparison.Ordinal);
            Assert.DoesNotContain("s3cret", text, StringComparison.Ordinal);
        }

        Assert.All(
            program.Root.WithAllBelow().Where(static command => Several.ContainsKey(command.Path)),
            static command => Assert.Equal(Several[command.Path] ?? Command.AnyNumber, command.ArgumentsMax));
    }
}
