namespace Tenet.CommandLine;

/// <summary><c>help [command]</c>.</summary>
internal static class HelpCommand
{
    public static Command Create(CommandProgram program, string group)
    {
        return new Command("help [command]", "Help about any command")
        {
            Group = group,
            ArgumentsMax = Command.AnyNumber,
            Description = $"Help provides help for any command in the application.\nSimply type {program.Root.Name} help [path to command] for full details.",
            Example = $"{program.Root.Name} help version",
            Run = invocation =>
            {
                CommandSearch found = CommandSearch.Find(program.Root, invocation.Arguments);
                if (found is { Problem: null, Rest.Count: > 0 })
                    throw new CommandException(ExitCode.BadArguments, $"help takes only the name of a command. See '{found.Command.Path} --help'");
                if (found.Problem is null)
                    invocation.Console.Out.Write(program.HelpOf(found.Command));
                else
                {
                    string topics = string.Join(' ', invocation.Arguments.Select(static topic => $"`{topic}`"));
                    invocation.Console.Error.Write($"Unknown help topic [{topics}]\n{UsageText.Usage(program.Root)}");
                }

                return Task.FromResult(ExitCode.Success);
            },
        };
    }
}
