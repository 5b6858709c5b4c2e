using System.Globalization;
using System.Text.RegularExpressions;
using Tenet.Foundation.Logging;

namespace Tenet.Undo.Moments;

/// <summary>How long ago something was: Go's durations, and also <c>2d3h</c>, <c>1w</c>, <c>-10m</c> and <c>10 minutes ago</c>. A day is 24 hours.</summary>
internal static partial class TimeAgo
{
    /// <returns>Null if the text is no duration.</returns>
    /// <exception cref="FormatException">It is too long. The message goes after the text.</exception>
    public static TimeSpan? Parse(string text)
    {
        // Only the past can be meant, so a sign says nothing.
        if (GoDurationReader.TryParse(text, out TimeSpan plain, out _))
            return plain.Duration();
        if (Parts().Match(Article().Replace(text, "1 ")) is not { Success: true } parts)
            return null;
        string asGo = string.Concat(parts.Groups["number"].Captures.Zip(parts.Groups["unit"].Captures, static (number, unit) => AsGo(number.Value, unit.Value.ToLowerInvariant())));
        return GoDurationReader.TryParse(asGo, out TimeSpan ago, out _) ? ago : throw TooLong();
    }

    private static string AsGo(string number, string unit) => unit switch
    {
        ['w', ..] => Hours(number, 7 * 24),
        ['d', ..] => Hours(number, 24),
        [_, 's'] => number + unit,
        _ => number + unit[0],
    };

    private static string Hours(string number, int each) =>
        decimal.TryParse(number, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out decimal count) && count < int.MaxValue
            ? string.Create(CultureInfo.InvariantCulture, $"{count * each}h")
            : throw TooLong();

    private static FormatException TooLong() => new("is too long ago: type a duration such as 2d3h");

    [GeneratedRegex(@"\A[Aa]n? ")]
    private static partial Regex Article();

    /// <summary>Short units are in lower case, because <c>1M</c> may be meant as a month.</summary>
    [GeneratedRegex(@"\A[-+]?(?:(?<number>[0-9]+(?:\.[0-9]+)?|(?<![0-9])\.[0-9]+) ?(?<unit>(?i:weeks?|days?|hours?|hrs?|minutes?|mins?|seconds?|secs?)|[nuµμm]s|[wdhms]) ?)+(?:(?<= )ago)?\z")]
    private static partial Regex Parts();
}
