using Tenet.Foundation;

namespace Tenet.CommandLine;

/// <summary>A command line tool: runs the command that its arguments name.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class CommandProgram
{
    /// <summary>Creates a tool from its root command, and adds the <c>help</c> command under the given heading.</summary>
    public CommandProgram(Command root, string helpGroup = "")
    {
        Root = root;
        root.Add(HelpCommand.Create(this, helpGroup));
    }

    /// <summary>The root command.</summary>
    public Command Root { get; }

    /// <summary>True if a command's help begins with its description.</summary>
    public bool DescribesInHelp { get; init; } = true;

    /// <summary>A text after each help.</summary>
    public string HelpEnding { get; init; } = "";

    /// <summary>Gets the text after the usage that follows an error; the argument is the error.</summary>
    public Func<string, string> ErrorEnding { get; init; } = static _ => "";

    /// <summary>The version of etcd that <c>--version</c> shows beside Tenet's; null if the tool has no such flag.</summary>
    internal string? EtcdVersion { get; init; }

    /// <summary>
    /// Runs the tool and returns the exit code. A <see cref="CommandException"/> or <see cref="IOException"/> is written to standard error.
    /// </summary>
    public async Task<int> RunAsync(IReadOnlyList<string> words, CommandConsole console, CancellationToken cancellation = default)
    {
        bool isOutputLost = false;
        try
        {
            int exitCode = await DispatchAsync(words, console, cancellation);
            console.Out.Flush();
            return exitCode;
        }
        catch (Exception exception) when (exception is CommandException or IOException)
        {
            isOutputLost = !TryFlush(console.Out);
            console.Error.Line($"Error: {TerminalText.Safe(exception.Message)}");
            return (exception as CommandException)?.ExitCode ?? ExitCode.Error;
        }
        catch (SilentExitException exception)
        {
            return exception.ExitCode;
        }
        finally
        {
            if (!isOutputLost)
                console.Out.Flush();
            console.Error.Flush();
        }
    }

    internal string HelpOf(Command command) => (DescribesInHelp ? UsageText.Described(command) : UsageText.Usage(command)) + HelpEnding;

    private async Task<int> DispatchAsync(IReadOnlyList<string> words, CommandConsole console, CancellationToken cancellation)
    {
        if (words is [Completer.CommandName or Completer.CommandNameWithoutDescriptions, ..])
            return await Completer.WriteAsync(Root, words, console.Out, cancellation);
        if (words is ["--version"] && EtcdVersion is not null)
        {
            console.Out.Write($"etcd Version: {EtcdVersion}\nGit SHA: {ProductVersion.Commit}\nTenet Version: {ProductVersion.Text}\n");
            return ExitCode.Success;
        }

        CommandSearch found = CommandSearch.Find(Root, words);
        if (found.Problem is { } problem)
        {
            console.Error.Write($"Error: {problem}\nRun '{found.Command.Path} --help' for usage.\n{ErrorEnding(problem)}");
            return ExitCode.Error;
        }

        Command command = found.Command;
        try
        {
            ParsedArguments parsed = command.Parse(found.Rest);
            if (!command.Help.Value)
                CheckArguments(command, parsed.Arguments);
            if (command.Help.Value || command.Run is null)
            {
                console.Out.Write(HelpOf(command));
                return ExitCode.Success;
            }

            CheckFlags(command);
            return await command.Run(new(command, console, cancellation) { Arguments = parsed.Arguments, ArgumentsBeforeDash = parsed.BeforeDash });
        }
        catch (UsageException exception)
        {
            console.Out.Flush();
            console.Error.Write($"Error: {TerminalText.Safe(exception.Message)}\n{UsageText.Usage(command)}\n{ErrorEnding(exception.Message)}");
            return ExitCode.Error;
        }
    }

    /// <summary>A command that has failed because the disk is full must still be able to say so.</summary>
    private static bool TryFlush(OutputWriter output)
    {
        try
        {
            output.Flush();
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    private static void CheckArguments(Command command, IReadOnlyList<string> arguments)
    {
        if (command.CheckArguments?.Invoke(arguments) is { } problem)
            throw new UsageException(problem);
        if (arguments.Count > command.ArgumentsMax)
            throw command.WrongArguments(arguments.Count);
    }

    private static void CheckFlags(Command command)
    {
        List<string> missing = [.. command.Flags.All.Concat(command.PersistentFlags.All).Concat(command.InheritedFlags())
            .Where(static flag => flag.IsRequired && !flag.IsGiven).Select(static flag => $"\"{flag.Name}\"")];
        missing.Sort(StringComparer.Ordinal);
        if (missing.Count > 0)
            throw new UsageException($"required flag(s) {string.Join(", ", missing)} not set");
    }
}
