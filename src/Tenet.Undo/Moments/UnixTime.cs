using System.Globalization;

namespace Tenet.Undo.Moments;

/// <summary>Seconds since 1970 as <c>date -d</c> takes them: <c>@1766697855</c>, also with a fraction.</summary>
internal static class UnixTime
{
    /// <returns>Null if the text does not begin with <c>@</c>.</returns>
    /// <exception cref="FormatException">The rest is not a number of seconds. The message goes after the text.</exception>
    public static DateTimeOffset? Parse(string text)
    {
        if (!text.StartsWith('@'))
            return null;
        return decimal.TryParse(text.AsSpan(1), NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out decimal seconds) && seconds <= DateTimeOffset.MaxValue.ToUnixTimeSeconds()
            ? DateTimeOffset.UnixEpoch.AddTicks((long)(seconds * TimeSpan.TicksPerSecond))
            : throw new FormatException("is not a time in seconds since 1970: type seconds, not milliseconds, as in @1766697855 or @1766697855.123");
    }
}
