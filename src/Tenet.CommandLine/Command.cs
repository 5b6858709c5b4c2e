using System.Text.RegularExpressions;

namespace Tenet.CommandLine;

/// <summary>A command of a tool, or a group of commands.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class Command
{
    /// <summary>The <see cref="ArgumentsMax"/> of a command that uses any number.</summary>
    internal const int AnyNumber = int.MaxValue;

    private readonly List<Command> _commands = [];
    private readonly int? _argumentsMax;

    /// <summary>
    /// Creates a command. <paramref name="use"/> is its name followed by its arguments, as in the help; <paramref name="summary"/> is one
    /// line.
    /// </summary>
    public Command(string use, string summary)
    {
        Use = use;
        Summary = summary;
        int blank = use.IndexOf(' ', StringComparison.Ordinal);
        Name = blank < 0 ? use : use[..blank];
        Help = Flags.Switch("help", 'h', false, $"help for {Name}");
    }

    /// <summary>The name.</summary>
    public string Name { get; }

    /// <summary>The name and the arguments, as the help shows them.</summary>
    public string Use { get; }

    /// <summary>One line that says what the command does.</summary>
    public string Summary { get; }

    /// <summary>Several lines that the command's own help shows instead of the summary.</summary>
    public string Description { get; init; } = "";

    /// <summary>Command lines for the help, which indents them. A group without any shows the first of each sub-command.</summary>
    public string Example { get; init; } = "";

    /// <summary>The heading under which the parent's help lists the command; one of the parent's <see cref="Groups"/>.</summary>
    public string Group { get; init; } = "";

    /// <summary>The headings for the sub-commands in the help, in this order.</summary>
    public IReadOnlyList<string> Groups { get; init; } = [];

    /// <summary>True if the command works but is not listed.</summary>
    public bool IsHidden { get; init; }

    /// <summary>True if an abbreviation that also fits another command means that one. A new command then takes none from the older ones.</summary>
    internal bool YieldsAbbreviations { get; init; }

    /// <summary>True if the usage line contains <c>[flags]</c>.</summary>
    public bool ShowsFlagsInUse { get; init; } = true;

    /// <summary>True if flags may follow arguments. Otherwise everything after the first argument is an argument.</summary>
    public bool IsInterspersed { get; init; } = true;

    /// <summary>Checks the arguments before the command runs. Returns null or the problem, which is shown with the usage.</summary>
    public Func<IReadOnlyList<string>, string?>? CheckArguments { get; init; }

    /// <summary>
    /// The command does not run with more arguments than this. By default it takes what its <see cref="Use"/> shows: one for each word in angle or square
    /// brackets, and any number after <c>...</c>. A group takes none.
    /// </summary>
    internal int ArgumentsMax
    {
        get => _argumentsMax ?? (Run is null ? 0 : Use.Contains("...", StringComparison.Ordinal) ? AnyNumber : UsePart().Matches(Use).Count(static part => part.Groups[1].Success));
        init => _argumentsMax = value;
    }

    /// <summary>The error for a wrong number of arguments, where etcdctl has words for it, or the command has advice.</summary>
    internal string? ArgumentsWanted { get; init; }

    /// <summary>Words that shell completion offers for an argument.</summary>
    public IReadOnlyList<string> ArgumentWords { get; init; } = [];

    /// <summary>Finds the words that shell completion offers for the first argument. The flags that are typed so far are set.</summary>
    internal Func<Invocation, Task<IEnumerable<string>>>? CompleteArgument { get; init; }

    /// <summary>Gets each typed flag with the number of arguments before it. Returns null or the problem, which is shown with the usage.</summary>
    internal Func<Flag, int, string?>? CheckFlag { get; set; }

    /// <summary>Runs the command and returns the exit code. Null for a group, which shows its help.</summary>
    public Func<Invocation, Task<int>>? Run { get; set; }

    /// <summary>The flags of this command only.</summary>
    public FlagSet Flags { get; } = new();

    /// <summary>The flags of this command and its sub-commands.</summary>
    public FlagSet PersistentFlags { get; } = new();

    /// <summary><c>--help</c>.</summary>
    public Flag<bool> Help { get; }

    /// <summary>The parent command; null for the tool itself.</summary>
    public Command? Parent { get; private set; }

    /// <summary>The sub-commands, ordered by name.</summary>
    public IReadOnlyList<Command> Commands => _commands;

    /// <summary>The names from the tool down to this command.</summary>
    public string Path => Parent is null ? Name : $"{Parent.Path} {Name}";

    /// <summary>True if the help lists the command: it is not hidden, and it or a sub-command can be run.</summary>
    public bool IsListed => !IsHidden && (Run is not null || _commands.Exists(static command => command.IsListed));

    /// <summary>Adds sub-commands.</summary>
    public Command Add(params ReadOnlySpan<Command> commands)
    {
        foreach (Command command in commands)
        {
            command.Parent = this;
            _commands.Add(command);
        }

        _commands.Sort(static (one, other) => string.CompareOrdinal(one.Name, other.Name));
        return this;
    }

    /// <summary>The flags inherited from the parent commands.</summary>
    public IEnumerable<Flag> InheritedFlags()
    {
        for (Command? above = Parent; above is not null; above = above.Parent)
        {
            foreach (Flag flag in above.PersistentFlags.All)
                yield return flag;
        }
    }

    /// <summary>Sets the flags among the words.</summary>
    /// <exception cref="UsageException">A flag is unknown or misplaced, or its value is missing or malformed.</exception>
    internal ParsedArguments Parse(IReadOnlyList<string> words) => new FlagParser(FindFlag, FindFlag, IsInterspersed) { Check = CheckFlag }.Parse(words);

    /// <summary>The refusal of a wrong number of arguments. It quotes none, because a stray one may be half of a secret.</summary>
    internal CommandException WrongArguments(int count) => new(ExitCode.BadArguments, ArgumentsWanted ?? ArgumentsMax switch
    {
        0 => $"{Path} takes no arguments, but got {count}. See '{Path} --help'",
        int most => $"{Path} takes at most {most} argument{(most == 1 ? "" : "s")}, but got {count}. Put quotes around one that has spaces",
    });

    internal Flag? FindFlag(string name)
    {
        Flag? found = Flags.Find(name);
        for (Command? command = this; found is null && command is not null; command = command.Parent)
            found = command.PersistentFlags.Find(name);
        return found;
    }

    internal Flag? FindFlag(char shorthand)
    {
        Flag? found = Flags.Find(shorthand);
        for (Command? command = this; found is null && command is not null; command = command.Parent)
            found = command.PersistentFlags.Find(shorthand);
        return found;
    }

    /// <summary>Captures an argument. Remarks in parentheses, the values of flags and the places for flags are none.</summary>
    [GeneratedRegex(@"\([^)]*\)| -[-a-z]+ <[^>]*>|\[options\]|\[flags\]|\[--\]|(<[^>]*>|\[[^\]]*\])")]
    private static partial Regex UsePart();
}
