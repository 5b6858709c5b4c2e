using Tenet.Foundation.Metrics;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Requests;
using Tenet.Server.Telemetry;

namespace Tenet.Server.Features.Usage;

/// <summary>The forecast of <see cref="GrowthLoop"/>, as metrics. The prefix is hidden wherever <see cref="UsageMetrics"/> hides prefixes.</summary>
internal static class GrowthMetrics
{
    public static void Register(MetricRegistry registry, GrowthLoop growth, Authorization access)
    {
        registry.Computed(
            "tenet_growth_days_left",
            "Days until live data reaches the nearer limit: quota or disk. Infinite without steady growth, and absent while the member cannot tell.",
            MetricKind.Gauge,
            "limit",
            () => DaysLeft(growth.Forecast));
        registry.Computed(
            "tenet_growth_bytes_per_day",
            "The steady growth of all live data. The label names the prefix with most of it, if there is one and it may be shown.",
            MetricKind.Gauge,
            "prefix",
            () => Rate(growth.Forecast, showsPrefix: !access.IsOn),
            () => Rate(growth.Forecast, showsPrefix: false));
    }

    private static (string, double)[] DaysLeft(GrowthForecast forecast)
    {
        string limit = forecast.IsLimitDisk ? "disk" : "quota";
        double days = forecast.BytesPerDay > 0 ? forecast.DaysLeft : double.PositiveInfinity;
        return forecast.IsKnown ? [(limit, days)] : [];
    }

    private static (string, double)[] Rate(GrowthForecast forecast, bool showsPrefix)
    {
        string prefix = showsPrefix ? NameText.Of(forecast.Prefix) : "";
        return forecast.IsKnown ? [(prefix, forecast.BytesPerDay)] : [];
    }
}
