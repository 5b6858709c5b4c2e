using System.Globalization;
using System.Text.RegularExpressions;

namespace Tenet.Undo.Moments;

/// <summary>
/// A date and a time as people and programs write them. Forms that .NET does not read are rewritten to ones that it does, and where it would have to
/// guess, the text is refused: a wrong guess restores a wrong state without a sign.
/// </summary>
internal static partial class CalendarTime
{
    private const string Clock = @"[0-9]{1,2}:[0-9]{1,2}(?::[0-9]{1,2}(?:[.,][0-9]+)?)?(?: ?[AP]M)?";
    private const string Offset = "[-+][0-9]{1,2}(?::?[0-9]{2})?";
    private const string Month = "(?:JAN|FEB|MAR|APR|MAY|JUN|JUL|AUG|SEP|OCT|NOV|DEC)";
    private const string UnknownZone = "has no zone, and TZ names none that this machine has: add UTC or an offset, as in 2026-12-24 18:00 +01:00";

    /// <param name="text">Has single spaces between its words.</param>
    /// <param name="local">The zone of a time that names none; null if it is not known.</param>
    /// <returns>Null if the text is no time.</returns>
    /// <exception cref="FormatException">It is ambiguous. The message goes after the text.</exception>
    public static DateTimeOffset? Parse(string text, TimeZoneInfo? local)
    {
        text = Rewrite(text.ToUpperInvariant());
        if (!TryRead(text, out DateTime time))
        {
            return ZoneName().Match(text) is { Success: true } zone && TryRead(text.Remove(zone.Index, zone.Length), out _)
                ? throw new FormatException("names a zone that is ambiguous or not known: type UTC or an offset in its place, as in 2026-12-24 18:00 +01:00")
                : null;
        }

        if (HasUnclearOrder(text))
            throw new FormatException("is ambiguous, because the order of day, month and year is not clear: type the date as in 2026-12-24");
        if (time.Kind == DateTimeKind.Unspecified)
            return InZone(time, local ?? throw new FormatException(UnknownZone));
        return DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.None, out DateTimeOffset zoned) ? zoned : null;
    }

    private static string Rewrite(string text)
    {
        text = Compact().Replace(text, "$1-$2-$3T$4:$5:$6");
        text = YearLast().Replace(text, "${day} ${year} ${clock}${zone}${offset}");
        text = NameAfterOffset().Replace(text, "${time}");
        return Universal().Replace(text, static name => name.Groups["offset"].Success ? name.Groups["offset"].Value : "Z");
    }

    private static bool TryRead(string text, out DateTime time) => DateTime.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AdjustToUniversal, out time);

    /// <summary>True for <c>01/02/2026</c> and <c>10-11-12</c>; false for <c>12/25/2026</c>, which has one reading only.</summary>
    private static bool HasUnclearOrder(string text)
    {
        if (MonthName().IsMatch(text))
            return false;
        return Digits().Matches(TimeOfDay().Replace(text, " ")).Select(static number => number.Value).ToArray() switch
        {
            [{ Length: <= 2 } first, { Length: <= 2 } second, { Length: <= 2 } third] => Value(second) <= 12 && (Value(first) != Value(second) || Value(first) != Value(third)),
            [{ Length: <= 2 } first, { Length: <= 2 } second, ..] => Value(first) <= 12 && Value(second) <= 12 && Value(first) != Value(second),
            _ => false,
        };

        static int Value(string digits) => int.Parse(digits, CultureInfo.InvariantCulture);
    }

    /// <summary>Tries the offsets of the days before and after. That also finds changes that are not daylight saving.</summary>
    private static DateTimeOffset? InZone(DateTime time, TimeZoneInfo zone)
    {
        if (time < DateTime.MinValue.AddDays(1) || time > DateTime.MaxValue.AddDays(-1))
            return new(time, TimeSpan.Zero);
        DateTimeOffset near = new(time, TimeSpan.Zero);
        DateTimeOffset[] readings = [.. new[] { zone.GetUtcOffset(near.AddDays(-1)), zone.GetUtcOffset(near.AddDays(1)) }.Distinct().Select(offset => new DateTimeOffset(time, offset))];
        string choice = string.Join(" or ", readings.Select(static reading => reading.ToString("yyyy-MM-dd'T'HH:mm:ss.FFFFFFFzzz", CultureInfo.InvariantCulture)));
        return readings.Where(reading => zone.GetUtcOffset(reading) == reading.Offset).ToArray() switch
        {
            [DateTimeOffset only] => only,
            [] => throw new FormatException($"did not exist in the zone {zone.Id}, because the clocks were put forward: type {choice}"),
            _ => throw new FormatException($"happened twice in the zone {zone.Id}, because the clocks were put back: type {choice}"),
        };
    }

    /// <summary>As in the names of objects: <c>20261225T212415.123Z</c>.</summary>
    [GeneratedRegex(@"\A([0-9]{4})([0-9]{2})([0-9]{2})T([0-9]{2})([0-9]{2})([0-9]{2})(?![0-9])")]
    private static partial Regex Compact();

    /// <summary>As <c>date</c> and <c>git log</c> print: <c>Fri Dec 25 21:24:15 UTC 2026</c>, <c>Fri Dec 25 21:24:15 2026 +0100</c>.</summary>
    [GeneratedRegex($@"\A(?<day>(?:[A-Z]+ )?(?:{Month} [0-9]+|[0-9]+ {Month})) (?<clock>{Clock})(?<zone> [A-Z]+| {Offset})? (?<year>[0-9]{{4}})(?<offset> {Offset})?\z")]
    private static partial Regex YearLast();

    /// <summary>As Go prints: <c>21:24:15 +0100 CET m=+0.5</c>. The offset makes the name needless, unless that contradicts it.</summary>
    [GeneratedRegex($@"(?<time>{Clock} (?:[-+]0000|[-+][0-9]{{4}}(?! UTC| GMT))) (?:[A-Z]{{3,5}}|{Offset})(?: M=[-+][0-9.]+)?\z")]
    private static partial Regex NameAfterOffset();

    [GeneratedRegex($@"(?<![A-Z])(?:UTC|GMT)(?![A-Z])(?<offset>{Offset})?")]
    private static partial Regex Universal();

    [GeneratedRegex($@"(?<={Clock} ?)(?![AP]M\b)[A-Z][A-Z/_]*\z")]
    private static partial Regex ZoneName();

    [GeneratedRegex($@"(?:{Clock}|[0-9]{{1,2}} ?[AP]M)(?: ?{Offset})?")]
    private static partial Regex TimeOfDay();

    [GeneratedRegex(Month)]
    private static partial Regex MonthName();

    [GeneratedRegex("[0-9]+")]
    private static partial Regex Digits();
}
