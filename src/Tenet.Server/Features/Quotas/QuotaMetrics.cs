using Tenet.Foundation.Metrics;
using Tenet.Protocol.Findings;
using Tenet.Server.Requests;
using Tenet.Server.Telemetry;
using Tenet.State.Mvcc;

namespace Tenet.Server.Features.Quotas;

/// <summary>The metrics of the quotas of prefixes.</summary>
internal static class QuotaMetrics
{
    private const int SeriesMax = 100;

    public static void Register(MetricRegistry registry, MvccStore store, PrefixAdmission admission, Authorization access)
    {
        registry.Counter("tenet_prefix_quota_refusals_total", "Writes that were refused by the quota of a prefix.", () => admission.Refusals);

        // --metrics-names needs no login, and keys do.
        registry.Computed(
            "tenet_prefix_quota_fill_ratio",
            "The used share of a prefix's quota, by bytes or by keys: the 100 highest. hidden-N is row N of 'tenetctl quota list'.",
            MetricKind.Gauge,
            "prefix",
            () => Fullest(store, hidesNames: access.IsOn),
            () => Fullest(store, hidesNames: true));
    }

    private static IEnumerable<(string Label, double Value)> Fullest(MvccStore store, bool hidesNames) => store.Prefixes.Limited
        .Index()
        .Where(static row => row.Item.Fill.IsCounted)
        .OrderByDescending(static row => RatioOf(row.Item))
        .Take(SeriesMax)
        .Select(row => (hidesNames ? $"hidden-{row.Index + 1}" : NameText.Of(row.Item.Quota.Prefix), RatioOf(row.Item)));

    private static double RatioOf(CountedPrefix prefix) => CommonFindings.FillOf(prefix.ToMessage());
}
