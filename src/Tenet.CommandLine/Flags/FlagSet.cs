namespace Tenet.CommandLine;

/// <summary>A set of flags. The methods that add a flag return it, and its value is in the flag.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class FlagSet
{
    private readonly List<Flag> _flags = [];

    /// <summary>All flags, in the order in which they were added.</summary>
    public IReadOnlyList<Flag> All => _flags;

    /// <summary>Adds a flag with a text value.</summary>
    public Flag<string> Text(string name, string standard, string usage) => Text(name, null, standard, usage);

    /// <summary>Adds a flag with a text value.</summary>
    public Flag<string> Text(string name, char? shorthand, string standard, string usage) => Add(name, shorthand, standard, usage, FlagKinds.Text);

    /// <summary>Adds a switch, which is true if it is given without a value.</summary>
    public Flag<bool> Switch(string name, bool standard, string usage) => Switch(name, null, standard, usage);

    /// <summary>Adds a switch, which is true if it is given without a value.</summary>
    public Flag<bool> Switch(string name, char? shorthand, bool standard, string usage) => Add(name, shorthand, standard, usage, FlagKinds.Switch);

    /// <summary>Adds a flag with a whole number.</summary>
    public Flag<long> Integer(string name, long standard, string usage) => Add(name, null, standard, usage, FlagKinds.Integer);

    /// <summary>Adds a flag with a whole number that is not negative.</summary>
    public Flag<ulong> Unsigned(string name, ulong standard, string usage) => Add(name, null, standard, usage, FlagKinds.Unsigned);

    /// <summary>Adds a flag with a whole number from 0 to 4294967295.</summary>
    public Flag<uint> Unsigned32(string name, uint standard, string usage) => Add(name, null, standard, usage, FlagKinds.Unsigned32);

    /// <summary>Adds a flag with a duration in Go's format, which may also have days, such as <c>30d</c> or <c>1d12h</c>.</summary>
    public Flag<TimeSpan> Duration(string name, TimeSpan standard, string usage) => Add(name, null, standard, usage, FlagKinds.Duration);

    /// <summary>Adds a flag with a comma-separated list of texts. If it is given several times, the lists are combined.</summary>
    public Flag<IReadOnlyList<string>> List(string name, IReadOnlyList<string> standard, string usage) => Add(name, null, standard, usage, FlagKinds.List);

    /// <summary>Gets the flag with this name; null if there is none.</summary>
    public Flag? Find(string name) => _flags.Find(flag => flag.Name == name);

    /// <summary>Parses flags of a line that is not the command line, such as one that was typed.</summary>
    /// <exception cref="UsageException">A flag is unknown, or its value is malformed.</exception>
    public ParsedArguments Parse(IReadOnlyList<string> words) => new FlagParser(Find, Find, isInterspersed: true).Parse(words);

    internal Flag? Find(char shorthand) => _flags.Find(flag => flag.Shorthand == shorthand);

    private Flag<T> Add<T>(string name, char? shorthand, T standard, string usage, FlagKind<T> kind)
    {
        Flag<T> flag = new(name, shorthand, standard, usage, kind);
        _flags.Add(flag);
        return flag;
    }
}
