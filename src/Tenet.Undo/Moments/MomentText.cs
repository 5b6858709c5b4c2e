using System.Globalization;
using System.Text.RegularExpressions;
using Tenet.Client.Past.Moments;

namespace Tenet.Undo.Moments;

/// <summary>Reads a past state as people type it. All tools and the console read it here.</summary>
internal static partial class MomentText
{
    /// <exception cref="FormatException">It is none of the forms, it is ambiguous, or it is still to come. The message says what to type.</exception>
    public static PastMoment Parse(string text) => Parse(text, DateTimeOffset.UtcNow, LocalZone.Find());

    /// <inheritdoc cref="Parse(string)"/>
    /// <param name="text">What was typed.</param>
    /// <param name="now">What durations count back from.</param>
    /// <param name="local">The zone of a time that names none; null if it is not known.</param>
    public static PastMoment Parse(string text, DateTimeOffset now, TimeZoneInfo? local)
    {
        string words = string.Join(' ', text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
        if (words.Length == 0)
            throw new FormatException("the time is empty: type a revision, a time such as 2026-12-24T18:00:00Z, or a duration such as 10m");
        try
        {
            PastMoment moment = Read(words, now, local);
            return moment.Time > now ? throw new FormatException($"is in the future: {moment.Time.Value.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss'Z'}") : moment;
        }
        catch (FormatException wrong)
        {
            throw new FormatException($"'{words}' {wrong.Message}", wrong);
        }
    }

    private static PastMoment Read(string words, DateTimeOffset now, TimeZoneInfo? local)
    {
        if (PastPoint.Parse(words) is { } point)
            return new(words) { Point = point, Revision = point.Revision };
        if (Number().IsMatch(words))
            return new(words) { Revision = RevisionOf(words) };
        if (TimeAgo.Parse(words) is { } ago)
            return new(words) { Time = now - ago, Ago = ago };
        DateTimeOffset? time = UnixTime.Parse(words) ?? CalendarTime.Parse(WithDate(words, now, local), local);
        return new(words) { Time = time ?? throw new FormatException("is not a time such as 2026-12-24T18:00:00Z, nor a duration such as 10m or 2d3h") };
    }

    private static long RevisionOf(string number)
    {
        if (!long.TryParse(number, NumberStyles.AllowThousands, CultureInfo.InvariantCulture, out long revision))
            throw new FormatException("is too large for a revision");

        // In a request, revision 0 would mean the present.
        return revision > 0 ? revision : throw new FormatException("is no revision: the first one is 1");
    }

    /// <summary>Writes out the day of <c>yesterday 14:05</c> and <c>14:05</c>. It is that of the user's zone, which need not be this machine's.</summary>
    private static string WithDate(string words, DateTimeOffset now, TimeZoneInfo? local)
    {
        if (NamedDay().Match(words) is not { Success: true } day)
            return words;
        DateTimeOffset today = TimeZoneInfo.ConvertTime(now, local ?? TimeZoneInfo.Utc);
        return string.Create(CultureInfo.InvariantCulture, $"{today.AddDays(day.Groups["before"].Success ? -1 : 0):yyyy-MM-dd} {words[day.Length..]}").TrimEnd();
    }

    [GeneratedRegex(@"\A(?:[0-9]+|[1-9][0-9]{0,2}(?:,[0-9]{3})+)\z")]
    private static partial Regex Number();

    [GeneratedRegex(@"\A(?:(?:today|(?<before>yesterday))(?: |\z)|(?=[0-9]{1,2}:[0-9:.]+(?: ?[ap]m)?\z))", RegexOptions.IgnoreCase)]
    private static partial Regex NamedDay();
}
