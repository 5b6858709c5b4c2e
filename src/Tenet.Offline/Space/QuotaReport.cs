using Tenet.CommandLine;
using Tenet.Foundation.Text;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Offline.Space;

/// <summary>Shows the quotas of prefixes, for <c>quota</c> and <c>usage</c> alike.</summary>
internal static class QuotaReport
{
    /// <summary>The used part of the limit that is nearer; 0 while the prefix is not counted.</summary>
    public static double FillOf(QuotaFill fill) => fill.IsCounted ? Math.Max(Part(fill.Bytes, fill.Quota.Bytes), Part(fill.Keys, fill.Quota.Keys)) : 0;

    /// <summary>An empty line and a table; nothing without quotas.</summary>
    public static IEnumerable<string> Table(IEnumerable<QuotaFill> fills) => SpaceText.Table(["FILL", "LIVE", "LIMIT", "KEYS", "LIMIT", "QUOTA OF"], [.. fills.Select(Cells)]);

    /// <summary>An absent limit and an unknown count are null.</summary>
    public static GoJsonWriter Json(GoJsonWriter json, IEnumerable<QuotaFill> fills)
    {
        json.BeginArray();
        foreach (QuotaFill fill in fills)
        {
            json.BeginObject().Name("prefix").Text(GoQuote.Bytes(fill.Quota.Prefix.Span)[1..^1]);
            Number("bytes", fill.Bytes, fill.IsCounted);
            Number("bytes_limit", fill.Quota.Bytes, fill.Quota.Bytes > 0);
            Number("keys", fill.Keys, fill.IsCounted);
            Number("keys_limit", fill.Quota.Keys, fill.Quota.Keys > 0);
            json.EndObject();
        }

        return json.EndArray();

        void Number(string name, long number, bool exists) => _ = exists ? json.Name(name).Number(number) : json.Name(name).Null();
    }

    private static double Part(long used, long limit) => limit > 0 ? (double)used / limit : 0;

    private static string[] Cells(QuotaFill fill) =>
    [
        fill.IsCounted ? SpaceText.Share(FillOf(fill), 1) : SpaceText.Unknown,
        fill.IsCounted ? ByteCounts.Format(fill.Bytes) : SpaceText.Unknown,
        fill.Quota.Bytes > 0 ? ByteCounts.Format(fill.Quota.Bytes) : "none",
        fill.IsCounted ? SpaceText.Number(fill.Keys) : SpaceText.Unknown,
        fill.Quota.Keys > 0 ? SpaceText.Number(fill.Quota.Keys) : "none",
        SpaceText.Name(fill.Quota.Prefix),
    ];
}
