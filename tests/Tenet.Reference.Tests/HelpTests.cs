using System.Text;
using System.Text.RegularExpressions;
using Tenet.CommandLine;
using Tenet.Hosting.Settings;

namespace Tenet.Reference.Tests;

public sealed class HelpTests
{
    [Theory]
    [MemberData(nameof(Programs.Names), MemberType = typeof(Programs))]
    public async Task The_help_says_what_Tenet_is_and_lists_each_command_under_a_task(string name)
    {
        CommandProgram program = Programs.Create(name);

        string help = await RunAsync(program, ["help"]);

        Assert.StartsWith("Tenet is a replicated key-value store", help);
        Assert.All(program.Root.Commands.Where(static command => command.IsListed), command => Assert.Matches($"\n\n{command.Group}(\n  .*)*\n  {command.Name} ", help));
        Assert.Equal(program.Root.Groups.Order(), program.Root.Commands.Select(static command => command.Group).Distinct().Order());
    }

    [Theory]
    [MemberData(nameof(Programs.Names), MemberType = typeof(Programs))]
    public async Task Every_command_shows_an_example_of_itself_and_every_example_parses(string name)
    {
        foreach (Command command in Programs.Create(name).Root.WithAllBelow().Where(static command => command.IsListed))
        {
            string help = await RunAsync(Programs.Create(name), ["help", .. command.Path.Split(' ')[1..]]);
            string[] examples = [.. UsageText.Examples(command).Where(static line => line is [not '#', ..])];
            List<string> reached = [];
            foreach (string example in examples)
            {
                Assert.Contains($"\n  {example}\n", help);
                reached.Add(await ParseAsync(name, example));
            }

            Assert.True(reached.Exists(path => $"{path} ".StartsWith($"{command.Path} ", StringComparison.Ordinal)), $"'{command.Path}' needs an Example");
        }
    }

    /// <returns>The command that the example would run.</returns>
    private static async Task<string> ParseAsync(string name, string example)
    {
        string[] words = [.. Regex.Matches(example, "\"[^\"]*\"|'[^']*'|[^ ]+").Select(static word => word.Value.Trim('"', '\'')).TakeWhile(static word => word is not ("<" or ">" or "|"))];
        Assert.Equal(name, words[0]);
        if (words is ["tenet", ['-', ..], ..])
        {
            App.CommandLine.ParsedArguments parsed = App.CommandLine.FlagParser.Parse(words[1..], new FlagValues());
            Assert.Equal((null, 0), (parsed.Problem, parsed.Rest.Count));
            return name;
        }

        CommandProgram program = Programs.Create(name);
        foreach (Command command in program.Root.WithAllBelow().Where(static command => command.Run is not null))
        {
            command.Run = static invocation =>
            {
                invocation.Console.Out.Write(invocation.Command.Path);
                return Task.FromResult(ExitCode.Success);
            };
        }

        return await RunAsync(program, words[1..]);
    }

    private static async Task<string> RunAsync(CommandProgram program, string[] words)
    {
        using MemoryStream output = new();
        using MemoryStream error = new();
        int code = await program.RunAsync(words, new CommandConsole(Stream.Null, output, error));
        Assert.True(code == 0 && error.Length == 0, $"{string.Join(' ', words)}: {Encoding.UTF8.GetString(error.ToArray())}");
        return Encoding.UTF8.GetString(output.ToArray());
    }
}
