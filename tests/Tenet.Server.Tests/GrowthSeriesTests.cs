using System.Text;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Features.Usage;

namespace Tenet.Server.Tests;

/// <summary>Amounts are in pages.</summary>
public sealed class GrowthSeriesTests
{
    private const int Page = 4096;
    private const int Hours = 12 * 24;

    private static readonly Dictionary<string, Func<int, int>> Harmless = new()
    {
        ["an import"] = static hour => hour < 50 ? 10 : 5_000,
        ["an import of twelve hours"] = static hour => 10 + 400 * Math.Clamp(hour - 100, 0, 12),
        ["a daily saw-tooth"] = static hour => 10 + 200 * (hour % 24),
        ["a saw-tooth of 23 hours"] = static hour => 10 + 200 * (hour % 23),
        ["a decline"] = static hour => 5_000 - hour,
    };

    public static TheoryData<string> HarmlessNames => [.. Harmless.Keys];

    [Theory]
    [MemberData(nameof(HarmlessNames))]
    public void What_is_no_steady_growth_never_warns_and_is_unknown_for_three_days(string name) =>
        Assert.All(Forecasts(("/a/k", Harmless[name])), static (forecast, hour) => Assert.Equal((hour >= 72, 0), (forecast.IsKnown, forecast.BytesPerDay)));

    [Theory]
    [MemberData(nameof(HarmlessNames))]
    public void Growth_is_found_beside_it_with_its_own_prefix(string name)
    {
        GrowthForecast last = Forecasts(("/a/big/k", Harmless[name]), ("/a/jobs/x/k", static hour => 1 + 10 * hour), ("/a/jobs/y/k", static hour => 1 + 10 * hour))[200];

        Assert.InRange(last.BytesPerDay / Page, 450, 500);
        Assert.Equal("/a/jobs/", last.Prefix.ToStringUtf8());
    }

    [Fact]
    public void Unbroken_growth_is_known_after_thirty_hours_and_forgotten_three_days_after_it_ends()
    {
        GrowthForecast[] forecasts = Forecasts(("k", static hour => 100 + 10 * Math.Min(hour, 200)));

        Assert.False(forecasts[29].IsKnown);
        Assert.True(forecasts[30] is { BytesPerDay: 240 * Page, DaysLeft: 40, Prefix.IsEmpty: true });
        Assert.True(forecasts[200 + 72] is { IsKnown: true, BytesPerDay: 0 });
    }

    [Fact]
    public void A_quiet_weekend_does_not_end_a_warning() => Assert.All(
        Forecasts(("/a/k", static hour => 1 + 70 * Enumerable.Range(0, hour / 24).Count(static day => day % 7 < 5)))[72..],
        static forecast => Assert.InRange(forecast.BytesPerDay / Page, 50, 70));

    [Theory]
    [InlineData(4_096, 4_096)]
    [InlineData(16_384, 16_384 / 6)]
    [InlineData(65_536, 65_536 / 27)]
    public void A_record_counts_with_its_share_of_a_page(int pageSize, long expected)
    {
        LiveTally tally = new(pageSize);
        tally.Add("key"u8, 2_100);
        Assert.Equal(expected, tally.Finish().Bytes);
    }

    private static GrowthForecast[] Forecasts(params (string Key, Func<int, int> PagesAt)[] keys)
    {
        GrowthSeries series = new();
        GrowthForecast[] forecasts = new GrowthForecast[Hours];
        for (int hour = 0; hour < Hours; hour++)
        {
            LiveTally tally = new(Page);
            foreach ((string key, Func<int, int> pagesAt) in keys)
                tally.Add(Encoding.UTF8.GetBytes(key), pagesAt(hour) * Page - 100);
            series.Add(tally.Finish());
            forecasts[hour] = series.Forecast(quotaBytes: 10_000 * Page, diskBytes: null);
        }

        return forecasts;
    }
}
