using System.Globalization;

namespace Tenet.Protocol.Findings;

/// <summary>The parts from which findings are worded.</summary>
internal static class Phrases
{
    private const string Scheme = "://";

    public static string Counted(long count, string one, string? many = null) => $"{count.ToString("N0", CultureInfo.InvariantCulture)} {(count == 1 ? one : many ?? one + "s")}";

    /// <summary>Rounded down, so that 100% means full.</summary>
    public static string Percent(double ratio) => $"{(long)((100 * ratio) + 1e-9)}%";

    public static string Duration(TimeSpan time) => time switch
    {
        { TotalDays: >= 2 } => Counted((long)time.TotalDays, "day"),
        { TotalHours: >= 2 } => Counted((long)time.TotalHours, "hour"),
        { TotalMinutes: >= 2 } => Counted((long)time.TotalMinutes, "minute"),
        _ => $"{Math.Max(0, (long)time.TotalSeconds)} s",
    };

    /// <summary>As <see cref="Duration"/>, but a short time keeps its fraction.</summary>
    public static string Seconds(TimeSpan time) => time.TotalSeconds < 10 ? $"{time.TotalSeconds.ToString("0.##", CultureInfo.InvariantCulture)} s" : Duration(time);

    public static string Expires(TimeSpan left) => left > TimeSpan.Zero ? $"expires in {Duration(left)}" : $"expired {Duration(-left)} ago";

    /// <summary>Such as "a, b and c".</summary>
    public static string Listed(IEnumerable<string> names)
    {
        string[] all = [.. names];
        return all.Length < 2 ? string.Concat(all) : $"{string.Join(", ", all[..^1])} and {all[^1]}";
    }

    /// <summary>Makes a sentence of a log line or an error.</summary>
    public static string Sentence(string text) => text.Length == 0 ? "" : Ended(char.ToUpperInvariant(text[0]) + text[1..]);

    public static string Ended(string text) => text.TrimEnd() is [.., '.' or '?'] ended ? ended : text.TrimEnd() + ".";

    /// <summary>People paste remedies into a shell, so a name that could mean anything there gives way to a placeholder.</summary>
    public static string Argument(string name, string placeholder) =>
        name is [not '-', ..] && name.Length <= 40 && name.All(static one => char.IsAsciiLetterOrDigit(one) || one is '/' or '.' or '_' or '-' or ':') ? name : placeholder;

    /// <summary>Takes user, password and query out of each URL in a text.</summary>
    public static string WithoutUrlSecrets(string text) => string.Join(Scheme, text.Split(Scheme).Select(static (piece, index) => index == 0 ? piece : AfterScheme(piece)));

    private static string AfterScheme(string text)
    {
        string url = text.Split(' ', 2)[0];
        int query = url.IndexOfAny(['?', '#']) is >= 0 and var mark ? mark : url.Length;
        int host = url.LastIndexOf('@') + 1;

        // An @ after a ? may be in a password or in a query, so nothing stays.
        return url[Math.Min(host, query)..query] + text[url.Length..];
    }
}
