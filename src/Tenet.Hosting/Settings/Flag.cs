namespace Tenet.Hosting.Settings;

/// <summary>The type of a flag's value.</summary>
internal enum FlagKind
{
    Text,
    Switch,
    Unsigned,
    Integer,
    Duration,
    Urls,
    Choice,
}

/// <summary>The parts of a flag's text, which a .NET host may give one by one.</summary>
internal enum FlagShape
{
    One,

    /// <summary><c>a,b</c></summary>
    List,

    /// <summary><c>a=1,b=2</c></summary>
    Map,
}

/// <summary>The support for a flag.</summary>
internal enum FlagStanding
{
    /// <summary>The flag works as in etcd.</summary>
    Served,

    /// <summary>The flag has no effect, as in etcd.</summary>
    Ignored,

    /// <summary>The flag exists only up to etcd 3.5. It causes a warning and has no effect.</summary>
    Retired,
}

/// <summary>A flag (docs/spec/api.md, 6.2).</summary>
internal sealed record Flag(string Name, FlagKind Kind, string Default, string Help)
{
    public FlagStanding Standing { get; init; } = FlagStanding.Served;

    /// <summary>The valid values of a <see cref="FlagKind.Choice"/>. A .NET host also holds a text to them, where etcd takes any.</summary>
    public string[] Choices { get; init; } = [];

    /// <summary>True if the error for a wrong value lists the choices. The errors of etcd's flags keep etcd's words.</summary>
    public bool ListsChoices { get; init; }

    /// <summary>True if a repeated flag adds to a comma-separated list, instead of replacing it.</summary>
    public bool Accumulates { get; init; }

    /// <summary>The maximum of an <see cref="FlagKind.Unsigned"/> flag.</summary>
    public ulong Maximum { get; init; } = ulong.MaxValue;

    /// <summary>The flag of etcd 3.7 for which this is an older name; null if it is none.</summary>
    public string? AliasOf { get; init; }

    /// <summary>The feature gate that replaces this flag of etcd 3.5; null if there is none.</summary>
    public string? Gate { get; init; }

    public FlagShape Shape { get; init; } = Kind == FlagKind.Urls ? FlagShape.List : FlagShape.One;

    /// <summary>For a time that is no <see cref="FlagKind.Duration"/>: what the bare number 1 means.</summary>
    public TimeSpan? Unit { get; init; }

    /// <summary>True for a duration that may have days. A flag that etcd has takes none, so that its command line also starts etcd.</summary>
    public bool TakesDays { get; init; }

    /// <summary>For a flag that only a process of its own can have: what to do in a .NET host instead. Null for all others.</summary>
    public string? InsteadInHost { get; init; }

    /// <summary>The key of the flag in the section of a .NET host.</summary>
    public string Setting => string.Concat(Name.Split('-').Select(static word => char.ToUpperInvariant(word[0]) + word[1..]));

    /// <summary>The environment variable of the flag.</summary>
    public string Variable => "ETCD_" + Name.ToUpperInvariant().Replace('-', '_').Replace('.', '_');
}

/// <summary>The flags under one heading of the help.</summary>
internal sealed record FlagGroup(string Title, Flag[] Flags);
