using Google.Protobuf;
using Tenet.Ctl.Usage;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Tests.Usage;

public class UsageRowTests
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    [Fact]
    public void New_rows_and_rows_that_start_again_count_from_zero_and_merged_totals_are_no_rate()
    {
        TopResponse earlier = Sample(10, Row("same", 100), Row("again", 5000), Row("gone", 9000), Row("(other)", 50));
        TopResponse latest = Sample(12, Row("same", 120), Row("again", 4), Row("new", 6), Row("(other)", 14_058));
        Assert.Equal([10, 2, 3, 4], CallRates(new(latest, earlier, Pause)));
    }

    [Fact]
    public void A_restart_gives_no_absurd_rate()
    {
        MemberUsage usage = new(Sample(0.001, Row("a", 10)), Sample(500, Row("a", 4)), Pause);
        Assert.True(usage.HasRestarted);
        Assert.Equal([5], CallRates(usage));
    }

    [Fact]
    public void Without_time_between_samples_there_are_no_rates()
    {
        Assert.Null(new MemberUsage(Sample(5, Row("a", 10)), null, Pause).Callers[0].Rates);
        Assert.Null(new MemberUsage(Sample(5, Row("a", 10)), Sample(5), Pause).Callers[0].Rates);
    }

    [Fact]
    public void Callers_that_only_hold_memory_or_lag_come_before_those_that_do_little()
    {
        RatedRow[] rows =
        [
            .. Enumerable.Range(0, 20).Select(static i => new RatedRow(Row("little", i), default(Amounts) with { CpuSeconds = 0.004 })),
            new(new() { Name = ByteString.CopyFromUtf8("holds"), MemoryBytes = 200_000_000 }, default(Amounts)),
            new(new() { Name = ByteString.CopyFromUtf8("lags"), WatchLag = 500 }, default(Amounts)),
            new(Row("busy", 1), default(Amounts) with { CpuSeconds = 0.3 }),
        ];
        Assert.Equal(["busy", "holds", "lags", "little"], RowOrder.Sorted(rows, new("cpu", 10, ShowsTotals: false)).Take(4).Select(static row => row.Name));
    }

    [Theory]
    [InlineData(1, 1, 1)]
    [InlineData(3, 20, 5)]
    [InlineData(1, 79, 24)]
    [InlineData(3, 79, 24)]
    [InlineData(3, 200, 70)]
    public void A_page_fits_the_screen_and_shows_the_callers_of_every_member(int members, int width, int height)
    {
        TopResponse latest = FakeMember.Sample(2);
        latest.Callers.AddRange(Enumerable.Range(0, 30).Select(static i => Row("user:" + new string('漢', 10 * i), i)));
        EndpointUsage endpoint = new("127.0.0.1:22379", new(latest, FakeMember.Sample(1), Pause));
        List<string> lines = TopPage.Fitted([.. Enumerable.Repeat(endpoint, members)], new("cpu", 10, ShowsTotals: false), width, height);
        Assert.InRange(lines.Count, 1, height);
        Assert.All(lines, line => Assert.InRange(line.Length + line.Count(static one => one == '漢'), 0, width));
        if (height >= 24)
            Assert.Equal(members, lines.Count(static line => line.StartsWith("user:alice ", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_narrow_screen_loses_columns_before_an_address_is_cut_but_not_the_sorted_one()
    {
        EndpointUsage endpoint = new("a", new(Sample(12, Row("address:192.168.100.200", 20)), Sample(10), Pause));
        Assert.Equal(
            ["CALLER                   CPU CALLS/S SHED/S IN/S OUT/S MEMORY WATCH LAG", "address:192.168.100.200 0.0%      10      0  0 B   0 B    0 B     0   0"],
            TopPage.Fitted([endpoint], new("cpu", 10, ShowsTotals: false), 75, 24)[^2..]);
        Assert.Equal("CALLER                  LAG", TopPage.Fitted([endpoint], new("lag", 10, ShowsTotals: false), 30, 24)[^2]);
    }

    private static double[] CallRates(MemberUsage usage) => [.. usage.Callers.Select(static row => row.Rates!.Value.Calls)];

    private static UsageRow Row(string name, long calls) => new() { Name = ByteString.CopyFromUtf8(name), Calls = calls };

    private static TopResponse Sample(double uptime, params UsageRow[] callers) => new() { UptimeNanos = (long)(uptime * 1e9), Callers = { callers } };
}
