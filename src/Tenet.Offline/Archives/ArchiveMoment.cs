using System.Globalization;
using Tenet.Archive;
using Tenet.CommandLine;
using Tenet.Undo.Moments;

namespace Tenet.Offline.Archives;

/// <summary>A state of an archive as people type it: a revision, a time, or how long ago it was.</summary>
internal static class ArchiveMoment
{
    /// <exception cref="CommandException">It is none of these, or it is ambiguous.</exception>
    public static ArchiveTarget Target(string text)
    {
        if (text.Length == 0)
            return default;
        if (!IsNumber(text.Trim()))
            return new(null, Time(text));
        return long.TryParse(text.Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out long revision) ? new(revision, null) : throw Refusal(text, "is too large for a revision");
    }

    /// <exception cref="CommandException">It is neither a time nor a duration, it is ambiguous, or it is still to come.</exception>
    public static DateTimeOffset Time(string text) => Time(text, DateTimeOffset.UtcNow, LocalZone.Find());

    /// <inheritdoc cref="Time(string)"/>
    /// <param name="text">What was typed.</param>
    /// <param name="now">What durations count back from.</param>
    /// <param name="local">The zone of a time that names none; null if it is not known.</param>
    public static DateTimeOffset Time(string text, DateTimeOffset now, TimeZoneInfo? local)
    {
        string words = string.Join(' ', text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
        DateTimeOffset time;
        try
        {
            time = now - TimeAgo.Parse(words) ?? UnixTime.Parse(words) ?? CalendarTime.Parse(words, local) ?? throw new FormatException(IsNumber(words)
                ? $"is only a number: type @{words} for seconds since 1970, or add a unit as in 10m"
                : "is not a time such as 2026-12-24T18:00:00Z, nor a duration such as 10m or 2d3h");
        }
        catch (FormatException exception)
        {
            throw Refusal(text, exception.Message);
        }

        return time <= now ? time : throw Refusal(text, $"is in the future: {time.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss'Z'}");
    }

    private static bool IsNumber(string text) => text.Length > 0 && text.All(char.IsAsciiDigit);

    private static CommandException Refusal(string text, string reason) => new(ExitCode.BadArguments, $"'{text}' {reason}");
}
