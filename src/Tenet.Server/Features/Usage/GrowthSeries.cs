using Google.Protobuf;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Server.Features.Usage;

/// <summary>The hourly samples of the last eight days, and the steady growth in them. Neither one import nor a daily rise and fall is steady growth.</summary>
internal sealed class GrowthSeries
{
    private const int Day = 24;
    private const int SamplesMax = 8 * Day;

    /// <summary>An import can raise two days in a row.</summary>
    private const int DaysMin = 3;

    /// <summary>No daily cycle rises for five quarters of a day.</summary>
    private const int QuartersMin = 5;

    /// <summary>The newest first.</summary>
    private readonly List<LiveSample> _samples = [];

    public void Add(LiveSample sample)
    {
        if (_samples.Count == SamplesMax)
            _samples.RemoveAt(SamplesMax - 1);
        _samples.Insert(0, sample);
    }

    public void Clear() => _samples.Clear();

    /// <summary>Needs at least one sample.</summary>
    /// <param name="quotaBytes">Null if there is no quota.</param>
    /// <param name="diskBytes">The size that the database can reach on its disk; null if that is not known.</param>
    public GrowthForecast Forecast(long? quotaBytes, long? diskBytes)
    {
        GrowthForecast forecast = new() { LiveBytes = _samples[0].Bytes, IsLimitDisk = diskBytes < (quotaBytes ?? long.MaxValue) };
        long? nearer = forecast.IsLimitDisk ? diskBytes : quotaBytes;
        if (nearer is not { } limit || BytesPerDay(static sample => sample.Bytes) is not { } rate)
            return forecast;
        (forecast.IsKnown, forecast.LimitBytes, forecast.BytesPerDay) = (true, limit, rate);
        if (rate == 0)
            return forecast;
        long peak = _samples.Take(Day).Max(static sample => sample.Bytes);
        forecast.DaysLeft = Math.Max(0, limit - peak) / rate;
        forecast.Prefix = PrefixWithMostOf(rate);
        return forecast;
    }

    /// <summary>The average of the days, so that a quiet weekend changes nothing. The two highest count only as much as the third.</summary>
    private static long AverageWithoutImport(long[] rises)
    {
        long most = rises.OrderDescending().ElementAt(DaysMin - 1);
        return rises.Sum(rise => Math.Min(rise, most)) / rises.Length;
    }

    private ByteString PrefixWithMostOf(long rate) =>
        _samples[0].Prefixes.Keys.Where(prefix => BytesPerDay(sample => sample.BytesOf(prefix)) > 0.6 * rate).MaxBy(static prefix => prefix.Length) ?? ByteString.Empty;

    /// <returns>Null if the samples are too few to tell.</returns>
    private long? BytesPerDay(Func<LiveSample, long> bytesOf)
    {
        long[] quarters = Rises(bytesOf, Day / 4);
        long unbroken = quarters.Length < QuartersMin ? 0 : Math.Max(0, 4 * quarters.AsSpan(..QuartersMin).Min());
        long[] days = Rises(bytesOf, Day);
        if (days.Length < DaysMin)
            return unbroken > 0 ? unbroken : null;
        long[] lastDays = days[..DaysMin];
        if (lastDays.Max() <= 0)
            return unbroken;
        return Math.Max(unbroken, Math.Max(lastDays.Min(), AverageWithoutImport(days)));
    }

    /// <summary>By how much the peak of each period exceeds that of the one before, the newest first.</summary>
    private long[] Rises(Func<LiveSample, long> bytesOf, int hours)
    {
        long[] peaks = [.. _samples.Chunk(hours).Select(period => period.Max(bytesOf))];
        return [.. peaks.Skip(1).Select((earlier, i) => peaks[i] - earlier)];
    }
}
