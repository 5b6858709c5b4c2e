using System.Globalization;
using Tenet.Archive;
using Tenet.CommandLine;
using Tenet.Foundation.Logging;

namespace Tenet.Offline.Archives;

/// <summary>A state of an archive as people type it: a revision, a time, or how long ago it was.</summary>
internal static class ArchiveMoment
{
    /// <exception cref="CommandException">It is none of these.</exception>
    public static ArchiveTarget Target(string text)
    {
        if (text.Length == 0)
            return default;
        return long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long revision) ? new ArchiveTarget(revision, null) : new ArchiveTarget(null, Time(text));
    }

    /// <exception cref="CommandException">It is neither a time nor a duration, or it is still to come.</exception>
    public static DateTimeOffset Time(string text) => Parse(text) is var time && time <= DateTimeOffset.UtcNow
        ? time
        : throw new CommandException(ExitCode.BadArguments, $"'{text}' is in the future: {time.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss'Z'}");

    private static DateTimeOffset Parse(string text)
    {
        if (GoDurationReader.TryParse(text, out TimeSpan ago, out _))
            return DateTimeOffset.UtcNow - ago;
        return DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeLocal, out DateTimeOffset time)
            ? time
            : throw new CommandException(ExitCode.BadArguments, $"'{text}' is not a time such as 2026-12-24T18:00:00Z, nor a duration such as 10m");
    }
}
