using System.Numerics;
using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Text;
using Tenet.Server;

namespace Tenet.Hosting.Settings;

/// <summary>The values of all flags: those that were set, otherwise the defaults. Malformed values are never stored.</summary>
internal sealed class FlagValues
{
    private readonly Dictionary<string, string> _given = new(StringComparer.Ordinal);
    private readonly HashSet<string> _malformed = new(StringComparer.Ordinal);

    /// <summary>True if the values come from a configuration file, which has weaker rules for listeners.</summary>
    public bool AreFromFile { get; init; }

    /// <summary>Older names of flags that were used, in the order of their first use.</summary>
    public List<Flag> OldNames { get; } = [];

    /// <summary>Settings without an effect, as texts for the log.</summary>
    public List<string> Notes { get; } = [];

    /// <summary>
    /// Errors found while the values were read. The other values are still checked, so that a start reports all errors at once.
    /// </summary>
    public List<FlagsRefusedException> Refusals { get; } = [];

    /// <summary>True if the flag was set on the command line, by a variable or in the file.</summary>
    public bool IsGiven(string name) => _given.ContainsKey(FlagTable.Find(name)?.AliasOf ?? name) || IsMalformed(name);

    /// <summary>True if the flag was set to a malformed value. The default is used instead, and must not cause further errors.</summary>
    public bool IsMalformed(string name) => _malformed.Contains(FlagTable.Find(name)?.AliasOf ?? name);

    /// <summary>Stores an error, for a flag if there is one.</summary>
    public void Refuse(Flag? flag, FlagsRefusedException refusal)
    {
        Refusals.Add(refusal);
        if (flag is not null)
            _malformed.Add(flag.AliasOf ?? flag.Name);
    }

    /// <summary>Sets a value. Returns null or the problem with it, in Go's words.</summary>
    public string? Set(Flag flag, string value)
    {
        // Values reach the cluster's record and the files of other machines, which an older version may read.
        if (flag.TakesDays)
            value = DurationText.WithoutDays(value);
        string? problem = flag.Kind switch
        {
            FlagKind.Switch => GoNumber.Bool(value) is null ? GoNumber.ParseError : null,
            FlagKind.Unsigned => UnsignedProblem(flag, value),
            FlagKind.Integer => GoNumber.Whole(value, long.MinValue, long.MaxValue, out string? error) is null ? error : null,
            FlagKind.Duration => GoDurationReader.TryParse(value, out _, out _) ? null : GoNumber.ParseError + HintForDays(value),
            FlagKind.Urls => UrlsProblem(flag, value),
            FlagKind.Choice => ChoiceProblem(flag, value),
            _ => null,
        };
        if (problem is null)
        {
            if ((flag.AliasOf ?? flag.Gate) is not null && !OldNames.Contains(flag))
                OldNames.Add(flag);
            if (flag.Accumulates && _given.TryGetValue(flag.Name, out string? earlier))
                value = $"{earlier},{value}";
            _given[flag.AliasOf ?? flag.Name] = flag.Kind == FlagKind.Urls && value.Length == 0 ? flag.Default : value;
        }

        return problem is null ? null : ShownSettings.Reason(problem, value);
    }

    public string Text(string name) => _given.GetValueOrDefault(name) ?? Default(name);

    public bool Switch(string name) => GoNumber.Bool(Text(name))!.Value;

    public ulong Unsigned(string name) => (ulong)GoNumber.Whole(Text(name), 0, ulong.MaxValue, out _)!.Value;

    public long Integer(string name) => (long)GoNumber.Whole(Text(name), long.MinValue, long.MaxValue, out _)!.Value;

    public TimeSpan Duration(string name)
    {
        bool isDuration = GoDurationReader.TryParse(Text(name), out TimeSpan value, out _);
        Invariant.That(isDuration, $"--{name} holds no duration");
        return value;
    }

    /// <summary>Gets the URLs of a flag without duplicates, in etcd's order.</summary>
    public IReadOnlyList<EtcdUrl> Urls(string name) => Text(name) is { Length: > 0 } text ? EtcdUrl.ParseList(text) : [];

    /// <summary>What to add to the refusal of a duration if only its days are wrong; otherwise nothing.</summary>
    public static string HintForDays(string value) => DurationText.WithoutDays(value) is var hours && hours != value ? $" (etcd's flags take no days: write {hours})" : "";

    private static string Default(string name) => FlagTable.Find(name)!.Default;

    private static string? UnsignedProblem(Flag flag, string value)
    {
        BigInteger? number = GoNumber.Whole(value, 0, flag.Maximum, out string? problem);
        if (number is not null || flag.Maximum == ulong.MaxValue)
            return problem;
        string reason = problem == GoNumber.ParseError ? "invalid syntax" : problem!;
        return $"strconv.ParseUint: parsing \"{value}\": {reason}";
    }

    private static string? UrlsProblem(Flag flag, string value)
    {
        // An empty list means the default.
        if (value.Length == 0)
            return null;
        // The only value that is not a list of URLs.
        if (value == "*" && flag.Name == "cors")
            return null;
        try
        {
            EtcdUrl.ParseList(value);
            return null;
        }
        catch (FormatException problem)
        {
            return problem.Message;
        }
    }

    private static string? ChoiceProblem(Flag flag, string value)
    {
        if (flag.Choices.Contains(value))
            return null;
        return flag.ListsChoices ? $"use one of {string.Join(", ", flag.Choices.Where(static choice => choice.Length > 0))}" : "invalid value";
    }
}
