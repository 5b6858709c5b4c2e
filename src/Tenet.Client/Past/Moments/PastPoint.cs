using System.Globalization;
using System.Text.RegularExpressions;
using Tenet.Foundation.Text;

namespace Tenet.Client.Past.Moments;

/// <summary>
/// One state in the history of a cluster. It is written as one word, such as <c>cdf818194e3a8c32-r4700-e4812-20261224T174107.123Z</c>, which means the
/// same to every command, on every machine and on any later day.
/// </summary>
/// <param name="Cluster">The ID of the cluster, which names the timeline.</param>
/// <param name="Revision">The revision of the keys.</param>
/// <param name="Entry">The index of the last applied entry, which also fixes users, roles and leases; 0 if it is not known.</param>
/// <param name="Time">When this state was current, to the millisecond; null if that is not known. A restore goes by it only if there is no entry.</param>
internal sealed partial record PastPoint(ulong Cluster, long Revision, ulong Entry = 0, DateTimeOffset? Time = null)
{
    private const string TimeForm = "yyyyMMdd'T'HHmmss.fff'Z'";

    /// <returns>Null if the text does not begin like a point.</returns>
    /// <exception cref="FormatException">It begins like one, and is none. The message goes after the text.</exception>
    public static PastPoint? Parse(string text)
    {
        if (!Beginning().IsMatch(text))
            return null;
        FormatException broken = new("is not a whole point: copy all of the word that the other command printed");
        if (Word().Match(text) is not { Success: true, Groups: var parts })
            throw broken;
        PastPoint point = new(
            ulong.Parse(parts["cluster"].Value, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture),
            long.Parse(parts["revision"].Value, CultureInfo.InvariantCulture),
            parts["entry"].Success ? ulong.Parse(parts["entry"].Value, CultureInfo.InvariantCulture) : 0);
        if (!parts["time"].Success)
            return point;
        return DateTimeOffset.TryParseExact(parts["time"].Value, TimeForm, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset time)
            ? point with { Time = time }
            : throw broken;
    }

    /// <summary>The word ends with a time or with <c>untimed</c>, so that one which was cut off is not taken for another state.</summary>
    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"{HexId.Text(Cluster)}-r{Revision}{(Entry > 0 ? $"-e{Entry}" : "")}-{Time?.UtcDateTime.ToString(TimeForm, CultureInfo.InvariantCulture) ?? "untimed"}");

    [GeneratedRegex(@"\A[0-9a-f]+-r")]
    private static partial Regex Beginning();

    [GeneratedRegex(@"\A(?<cluster>[0-9a-f]{1,16})-r(?<revision>[1-9][0-9]{0,17})(?:-e(?<entry>[1-9][0-9]{0,17}))?-(?:untimed|(?<time>[0-9T.]+Z))\z")]
    private static partial Regex Word();
}
