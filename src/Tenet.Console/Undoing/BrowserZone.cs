using Tenet.Client.Past.Moments;
using Tenet.Undo.Moments;

namespace Tenet.WebConsole.Undoing;

/// <summary>The time zone of the page. This machine may lack its rules, so the browser also tells its present offset.</summary>
/// <param name="Name">The IANA name.</param>
/// <param name="Minutes">The present offset from UTC.</param>
/// <param name="SteadyHours">For at least so long, that offset has held and each local time has had one meaning.</param>
internal sealed record BrowserZone(string Name, int Minutes, int SteadyHours)
{
    private const int MinutesMax = 14 * 60;

    /// <exception cref="FormatException">The text is no moment, or its offset is not certain.</exception>
    public PastMoment Parse(string text, DateTimeOffset now)
    {
        TimeSpan offset = Math.Abs(Minutes) <= MinutesMax ? TimeSpan.FromMinutes(Minutes) : throw new FormatException("the browser's time zone is not valid");
        if (FindRules() is { } rules && rules.GetUtcOffset(now) == offset)
            return MomentText.Parse(text, now, rules);
        PastMoment moment = MomentText.Parse(text, now, TimeZoneInfo.CreateCustomTimeZone("of the browser", offset, null, null));
        try
        {
            return moment.Time < now.AddHours(-SteadyHours) ? MomentText.Parse(text, now, local: null) : moment;
        }
        catch (FormatException zoneless)
        {
            throw new FormatException($"'{moment.Text}' has no zone, and the server does not know when your clocks were changed: add an offset, as in 2026-12-24 18:00 +01:00", zoneless);
        }
    }

    /// <summary>The name becomes a path and a key of .NET's cache, so only plain spellings are looked up.</summary>
    private TimeZoneInfo? FindRules()
    {
        bool isPlain = Name.Length <= 64 && Name.Split('/').All(static part => part.Length > 0 && part.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '_' or '-' or '+'));
        return isPlain && TimeZoneInfo.TryFindSystemTimeZoneById(Name, out TimeZoneInfo? rules) ? rules : null;
    }
}
