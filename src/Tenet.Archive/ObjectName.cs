using System.Globalization;
using System.Text.RegularExpressions;

namespace Tenet.Archive;

/// <summary>
/// The name of an object, which says what is in it (docs/spec/archive.md, 2): a list of names is enough to find the way to a revision.
/// </summary>
/// <param name="Cluster">The cluster, in hexadecimal digits.</param>
/// <param name="IsBase">True for a copy of the database, false for entries.</param>
/// <param name="First">The index of the first entry; of a copy, that of the last entry in it.</param>
/// <param name="Last">The state after the object.</param>
internal sealed partial record ObjectName(string Cluster, bool IsBase, ulong First, ArchivePoint Last)
{
    /// <summary>Directories that a name has before the last part.</summary>
    public const int Directories = 2;

    private const string TimeFormat = "yyyyMMdd'T'HHmmss'.'fff'Z'";

    /// <summary>Null for a name that is no object's.</summary>
    public static ObjectName? Parse(string text)
    {
        if (Form().Match(text) is not { Success: true } match
            || !ulong.TryParse(match.Groups["first"].ValueSpan, CultureInfo.InvariantCulture, out ulong first)
            || !ulong.TryParse(match.Groups["last"].ValueSpan, CultureInfo.InvariantCulture, out ulong last)
            || !long.TryParse(match.Groups["revision"].ValueSpan, CultureInfo.InvariantCulture, out long revision)
            || !DateTimeOffset.TryParseExact(match.Groups["time"].ValueSpan, TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset time))
        {
            return null;
        }

        return new ObjectName(match.Groups["cluster"].Value, match.Groups["kind"].Value == "base", first, new ArchivePoint(last, revision, time));
    }

    /// <summary>As the store has it.</summary>
    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"{Cluster}/{(IsBase ? "base" : "log")}/{First:D20}-{Last.Index:D20}.r{Last.Revision}.{Last.Time.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture)}");

    [GeneratedRegex(@"^(?<cluster>[0-9a-f]+)/(?<kind>base|log)/(?<first>\d{20})-(?<last>\d{20})\.r(?<revision>\d+)\.(?<time>[0-9TZ.]+)$")]
    private static partial Regex Form();
}
