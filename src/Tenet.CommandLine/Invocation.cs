namespace Tenet.CommandLine;

/// <summary>One execution of a command. The values of flags are in the flags themselves.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Invocation(Command command, CommandConsole console, CancellationToken cancellation)
{
    /// <summary>The command.</summary>
    public Command Command { get; } = command;

    /// <summary>The arguments, without flags.</summary>
    public IReadOnlyList<string> Arguments { get; init; } = [];

    /// <summary>The number of arguments before <c>--</c>; null if there was none.</summary>
    public int? ArgumentsBeforeDash { get; init; }

    /// <summary>The input and output streams.</summary>
    public CommandConsole Console { get; } = console;

    /// <summary>Cancelled when the command should end.</summary>
    public CancellationToken Cancellation { get; } = cancellation;

    /// <summary>The first argument, for a command that needs one and has <see cref="Command.ArgumentsWanted"/>.</summary>
    /// <exception cref="CommandException">There is none.</exception>
    internal string RequireArgument() => Arguments is [var first, ..] ? first : throw Command.WrongArguments(0);
}
