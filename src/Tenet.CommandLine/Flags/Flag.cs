namespace Tenet.CommandLine;

/// <summary>A command line flag.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class Flag
{
    private protected Flag(string name, char? shorthand, string usage)
    {
        Name = name;
        Shorthand = shorthand;
        Usage = usage;
    }

    /// <summary>The name without dashes.</summary>
    public string Name { get; }

    /// <summary>The one-letter name; null if there is none.</summary>
    public char? Shorthand { get; }

    /// <summary>The help text. A word in backquotes is the name of the value.</summary>
    public string Usage { get; }

    /// <summary>True if the flag works but is not listed.</summary>
    public bool IsHidden { get; set; }

    /// <summary>True if the command does not run without the flag.</summary>
    public bool IsRequired { get; set; }

    /// <summary>Values that shell completion offers.</summary>
    public IReadOnlyList<string> Words { get; set; } = [];

    /// <summary>Finds further values when shell completion asks.</summary>
    internal Func<IEnumerable<string>> MoreWords { get; set; } = static () => [];

    /// <summary>True if the flag was set on the command line or by a variable.</summary>
    public bool IsGiven { get; private protected set; }

    /// <summary>The current value as text.</summary>
    public abstract string ValueText { get; }

    internal abstract FlagKind Kind { get; }

    internal abstract string DefaultText { get; }

    internal abstract bool HasZeroDefault { get; }

    /// <summary>The name of the flag in errors.</summary>
    internal string Label => Shorthand is { } letter ? $"-{letter}, --{Name}" : $"--{Name}";

    /// <summary>Sets the value. Returns null or the problem with the text.</summary>
    public abstract string? Set(string text);
}
