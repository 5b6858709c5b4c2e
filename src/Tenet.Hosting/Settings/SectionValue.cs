using System.Globalization;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Configuration;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Text;

namespace Tenet.Hosting.Settings;

/// <summary>The value of one setting, in the spelling of its flag.</summary>
/// <param name="Flag">The flag.</param>
/// <param name="Items">The items of a list or a map, or the only value. An item may contain a comma, as some common names do.</param>
internal sealed partial record SectionValue(Flag Flag, string[] Items)
{
    /// <summary>What a duration of etcd can hold.</summary>
    private const int DaysMax = 106_750;

    public string Text => string.Join(',', Items);

    /// <summary>Reads a value in the spelling of .NET or of etcd.</summary>
    /// <exception cref="FormatException">Its shape or type is wrong. The message repeats no free text, which may be a secret.</exception>
    public static SectionValue Read(Flag flag, IConfigurationSection section)
    {
        string text = section.Value ?? "";
        IConfigurationSection[] children = [.. section.GetChildren()];
        if (flag.Shape == FlagShape.One)
        {
            if (children.Length > 0)
                throw new FormatException("give a single value, not a list or an object");
            return new(flag, text.Length == 0 ? [] : [One(flag, text)]);
        }

        string[] ofText = text.Length == 0 ? [] : text.Split(',', StringSplitOptions.TrimEntries);
        string[] ofChildren = [.. children.SelectMany(child => flag.Shape == FlagShape.Map ? Pairs(child) : Item(flag, child))];
        // A section does not tell which of its sources came last.
        if (ofText.Length > 0 && ofChildren.Length > 0 && !AreSame(ofText, ofChildren))
            throw new FormatException("one source gives a text, and another gives different items; use the same form in all sources");
        string[] items = ofChildren.Length > 0 ? ofChildren : ofText;
        return new(flag, flag.Shape == FlagShape.Map ? CheckedPairs(items) : items);
    }

    public bool Agrees(SectionValue other) => AreSame(Items, other.Items);

    private static bool AreSame(string[] one, string[] other) => one.ToHashSet().SetEquals(other);

    private static string[] Item(Flag flag, IConfigurationSection child)
    {
        // Null removes a URL. In a list of allowed names it must not, because an empty list allows all.
        return flag.Kind == FlagKind.Urls && !child.Exists() ? [] : [Leaf(child)];
    }

    private static IEnumerable<string> Pairs(IConfigurationSection child)
    {
        if (!child.Exists())
            return [];
        string text = child.Value is { Length: > 0 } ? Leaf(child) : string.Join(',', child.GetChildren().Select(Leaf));
        string[] parts = text.Split(',', StringSplitOptions.TrimEntries);
        bool isItemOfArray = child.Key.All(char.IsAsciiDigit) && text.Contains('=');
        return isItemOfArray ? parts : parts.Select(part => $"{child.Key}={part}");
    }

    private static string[] CheckedPairs(string[] items)
    {
        string[] pairs = Array.FindAll(items, static item => item.Length > 0);
        bool hasOnlyCommas = items.Length > 0 && pairs.Length == 0;
        if (hasOnlyCommas || !pairs.All(static pair => pair.Contains('=')))
            throw new FormatException("give an object, or a text of the form name=value,name=value");
        return pairs;
    }

    private static string Leaf(IConfigurationSection item) =>
        item.GetChildren().Any() ? throw new FormatException($"the item {item.Key} must be a single value, not a list or an object") : item.Value ?? "";

    private static string One(Flag flag, string text) => flag switch
    {
        { Choices.Length: > 0 } => Choice(flag, text.Trim()),
        { Kind: FlagKind.Switch } => Switch(text.Trim()),
        { Kind: FlagKind.Duration } => GoDuration.Format(Time(text.Trim())),
        { Kind: FlagKind.Text, Unit: not null } => IsBareNumber(text) ? text.Trim() : GoDuration.Format(Time(text.Trim())),
        { Unit: { } unit } => Count(unit, text.Trim()),
        { Kind: FlagKind.Integer or FlagKind.Unsigned } => Number(flag, text.Trim()),
        _ => text,
    };

    private static string Choice(Flag flag, string text) =>
        Array.Find(flag.Choices, choice => choice.Equals(text, StringComparison.OrdinalIgnoreCase))
        ?? throw new FormatException($"use one of {string.Join(", ", flag.Choices.Where(static choice => choice.Length > 0))}");

    private static string Switch(string text) => GoNumber.Bool(text.ToLowerInvariant()) switch
    {
        true => "true",
        false => "false",
        null => throw new FormatException($"\"{ShownSettings.Refused(text)}\" is neither true nor false"),
    };

    private static string Number(Flag flag, string text)
    {
        (long least, ulong most) = flag.Kind == FlagKind.Integer ? (long.MinValue, long.MaxValue) : (0L, flag.Maximum);
        // In .NET a leading zero does not make a number octal.
        string plain = long.TryParse(text, CultureInfo.InvariantCulture, out long number) ? number.ToString(CultureInfo.InvariantCulture) : text;
        return GoNumber.Whole(plain, least, most, out _)?.ToString(CultureInfo.InvariantCulture)
            ?? throw new FormatException($"\"{ShownSettings.Refused(text)}\" is not a whole number from {least} to {most}");
    }

    private static bool IsBareNumber(string text) => ulong.TryParse(text, CultureInfo.InvariantCulture, out _);

    private static string Count(TimeSpan unit, string text)
    {
        decimal count = IsBareNumber(text) ? decimal.Parse(text, CultureInfo.InvariantCulture) : (decimal)Time(text).Ticks / unit.Ticks;
        return count is >= 0 and <= uint.MaxValue ? count.ToString(CultureInfo.InvariantCulture) : throw new FormatException($"\"{ShownSettings.Refused(text)}\" is negative or too long");
    }

    /// <summary>Refuses a bare number: .NET would take it for days, and etcd's configuration file for nanoseconds.</summary>
    private static TimeSpan Time(string text)
    {
        if (DurationText.TryParse(text, out TimeSpan time, out _))
            return time;
        if (!text.Contains(':') || !TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out time))
            throw new FormatException($"\"{ShownSettings.Refused(text)}\" is not a time with a unit, such as 10s or 00:00:10");
        if (time.Days > 0 && HoursMinutesSeconds().IsMatch(text))
            throw new FormatException($"\"{text}\" means {time.Days} days in .NET; write {time.Days}h for hours, or {time:c} for days");
        return Math.Abs(time.Days) <= DaysMax ? time : throw new FormatException($"\"{text}\" is longer than {DaysMax} days");
    }

    [GeneratedRegex(@"^\d+:\d+:[\d.]+$")]
    private static partial Regex HoursMinutesSeconds();
}
