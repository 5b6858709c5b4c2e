using System.Globalization;
using System.Text.RegularExpressions;

namespace Tenet.Archive;

/// <summary>What an object holds.</summary>
internal enum ObjectKind
{
    /// <summary>A copy of the database.</summary>
    Base,

    /// <summary>Entries.</summary>
    Log,

    /// <summary>Nothing: its name says that a restore of this state gave the hash of the live data.</summary>
    Proof,
}

/// <summary>
/// The name of an object (docs/spec/archive.md, 2). Names tell which objects to read for a state. Only their content tells whether they belong together.
/// </summary>
/// <param name="Cluster">The cluster, in hexadecimal digits.</param>
/// <param name="Kind">What it holds.</param>
/// <param name="First">The index of the first entry; of other objects, the same as that of the last.</param>
/// <param name="Last">The state after the object.</param>
internal sealed partial record ObjectName(string Cluster, ObjectKind Kind, ulong First, ArchivePoint Last)
{
    private const string TimeFormat = "yyyyMMdd'T'HHmmss'.'fff'Z'";

    private static readonly string[] Folders = ["base", "log", "proof"];

    /// <summary>The state after the object. Its time has whole milliseconds, so that a name equals the one that is parsed from it.</summary>
    public ArchivePoint Last { get; } = Last with { Time = DateTimeOffset.FromUnixTimeMilliseconds(Last.Time.ToUnixTimeMilliseconds()) };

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

        ObjectKind kind = (ObjectKind)Array.IndexOf(Folders, match.Groups["kind"].Value);
        bool isRange = first <= last && (first > 0 || kind != ObjectKind.Log);
        return isRange ? new ObjectName(match.Groups["cluster"].Value, kind, first, new ArchivePoint(last, revision, time)) : null;
    }

    /// <summary>The longest prefix that the names of all objects share whose first entry is in a range. Listing it is cheap however large the archive is.</summary>
    public static string PrefixOfEntries(string cluster, ulong from, ulong to)
    {
        string low = from.ToString("D20", CultureInfo.InvariantCulture);
        string high = to.ToString("D20", CultureInfo.InvariantCulture);
        return $"{cluster}/{Folders[(int)ObjectKind.Log]}/{low[..low.AsSpan().CommonPrefixLength(high)]}";
    }

    /// <summary>As the store has it.</summary>
    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"{Cluster}/{Folders[(int)Kind]}/{First:D20}-{Last.Index:D20}.r{Last.Revision}.{Last.Time.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture)}");

    [GeneratedRegex(@"^(?<cluster>[0-9a-f]+)/(?<kind>base|log|proof)/(?<first>\d{20})-(?<last>\d{20})\.r(?<revision>\d+)\.(?<time>[0-9TZ.]+)$")]
    private static partial Regex Form();
}
