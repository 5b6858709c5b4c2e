using System.Globalization;
using Tenet.Archive;
using Tenet.Client.Past.Moments;
using Tenet.CommandLine;
using Tenet.Offline.Archives;
using Tenet.Undo.Moments;

namespace Tenet.Utl.Tests;

public sealed class ArchiveMomentTests
{
    private static readonly DateTimeOffset Now = new(2026, 12, 26, 12, 0, 0, TimeSpan.Zero);

    /// <summary>Central Europe, without a need for the system's zones.</summary>
    private static readonly TimeZoneInfo Zone = TimeZoneInfo.CreateCustomTimeZone("Berlin", TimeSpan.FromHours(1), "", "", "",
    [
        TimeZoneInfo.AdjustmentRule.CreateAdjustmentRule(new(2000, 1, 1), new(2100, 12, 31), TimeSpan.FromHours(1), LastSunday(month: 3, hour: 2), LastSunday(month: 10, hour: 3)),
    ]);

    [Theory]
    [InlineData(0, "0s")]
    [InlineData(600, "10m", "10m ago", "-10m", "+10m", " 10m  ago ", "10 minutes ago", "10min", "9m 60s", "599s1000ms ago")]
    [InlineData(5400, "1.5h", "1h30m", "1 hour 30 minutes ago")]
    [InlineData(86400, "1d", "-1d", "1 day ago", ".5d12h")]
    [InlineData(183600, "2d3h", "2d 3h ago")]
    [InlineData(604800, "1w", "1 week ago")]
    public void A_duration_counts_back_from_now(int seconds, params string[] texts) =>
        Assert.All(texts, text => Assert.Equal(Now.AddSeconds(-seconds), MomentText.Parse(text, Now, Zone).Time));

    [Theory]
    [InlineData("2026-12-25T21:24:15", "2026-12-25T21:24:15Z", "2026-12-25t21:24:15z", "2026-12-25 21:24:15Z", "2026-12-25T16:24:15-05:00", "2026-12-26T02:54:15+05:30")]
    [InlineData("2026-12-25T21:24:15", "2026-12-25 21:24:15 UTC", "2026-12-25 21:24:15 utc", "2026-12-25 21:24:15 GMT", "2026-12-25 21:24:15 Z", "2026-12-25T21:24:15 UTC")]
    [InlineData("2026-12-25T21:24:15", "2026-12-25 23:24:15 +0200", "2026-12-25 23:24:15+02", "2026-12-25 23:24:15 UTC+2", "Fri Dec 25 2026 23:24:15 GMT+0200")]
    [InlineData("2026-12-25T21:24:15", "Fri Dec 25 21:24:15 UTC 2026", "Fri Dec 25 09:24:15 PM UTC 2026", "Fri 25 Dec 2026 09:24:15 PM UTC", "Fri 25 Dec 21:24:15 GMT 2026")]
    [InlineData("2026-12-25T21:24:15", "Sat Dec 26 00:24:15 +03 2026", "Fri Dec 25 23:24:15 2026 +0200", "Fri, 25 Dec 2026 21:24:15 GMT", "Fri 2026-12-25 21:24:15 UTC")]
    [InlineData("2026-12-25T21:24:15", "20261225T212415Z", "20261225T232415+0200", "@1798233855")]
    [InlineData("2026-12-05T01:02:03", "Sat Dec  5 01:02:03 UTC 2026")]
    [InlineData("2026-12-25T21:24:15.123", "2026-12-25T21:24:15.123Z", "2026-12-25T23:24:15.123000000+02:00", "2026-12-25T21:24:15,123000000+00:00", "20261225T212415.123Z", "@1798233855.123")]
    [InlineData("2026-12-25T21:24:15.123", "2026-12-25 21:24:15.123 +0000 UTC", "2026-12-25 16:24:15.123 -0500 EST m=+0.000012", "2026-12-26 00:24:15.123 +0300 +03")]
    [InlineData("2025-12-25T21:24:15", "@1766697855")]
    public void A_time_with_a_zone_is_read_as_programs_print_it(string utc, params string[] texts) => AssertTimes(utc, texts);

    [Theory]
    [InlineData("2026-12-25T20:24:00", "2026-12-25 21:24", "2026-12-25T21:24:00", "2026/12/25 9:24 pm", "12/25/2026 21:24", "12/25/26 21:24", "25 December 2026 21:24")]
    [InlineData("2026-12-25T20:24:00", "Fri Dec 25 21:24:00 2026", "20261225T212400")]
    [InlineData("2026-01-01T23:00:00", "2026-01-02", "2026.1.2", "Jan 2, 2026", "2 Jan 2026")]
    [InlineData("2026-07-07T10:00:00", "07/07/2026 12:00", "2026-07-07 12pm")]
    [InlineData("2026-03-29T00:59:59", "2026-03-29 01:59:59")]
    [InlineData("2026-03-29T01:00:00", "2026-03-29 03:00")]
    [InlineData("2026-10-25T02:00:00", "2026-10-25 03:00")]
    [InlineData("2026-12-25T13:05:00", "yesterday 14:05", "Yesterday 2:05 pm")]
    [InlineData("2026-12-26T08:05:00", "today 9:05", "09:05", "9:05:00 am")]
    public void A_time_without_a_zone_is_local(string utc, params string[] texts) => AssertTimes(utc, texts);

    [Theory]
    [InlineData("type UTC or an offset", "2026-12-25 21:24:15 CST", "Fri Dec 25 21:24:15 CET 2026", "2026-12-25 9:24 PM IST", "2026-12-25 21:24 Europe/Berlin")]
    [InlineData("type the date as in 2026-12-24", "01/02/2026", "1.2.2026 10:00", "01-02-2026 10:00:00 +01:00", "10:00 01/02/2026", "10-11-12", "01/01/02", "1/2", "1.5")]
    [InlineData("put forward: type 2026-03-29T02:30:00+01:00 or 2026-03-29T02:30:00+02:00", "2026-03-29 02:30")]
    [InlineData("put back: type 2026-10-25T02:30:00+02:00 or 2026-10-25T02:30:00+01:00", "2026-10-25 02:30")]
    [InlineData("is too long ago", "99999999h", "999999w", "9999999999999999999999999999w", "999999999999999999999999999999999d")]
    [InlineData("type seconds, not milliseconds", "@1766697855123", "@999999999999999999999999999999999", "@", "@-1")]
    [InlineData("the time is empty", "", " ")]
    [InlineData("the first one is 1", "0")]
    [InlineData("is not a whole point", "ab-r5", "ab-r5-e7", "ab-r5-e7-20261225T2124", "ab-r0-untimed", "ab-r5-20261325T212415.123Z", "12345678901234567-r5-untimed")]
    [InlineData("is in the future", "2026-12-26T12:00:01Z", "9999-12-31 23:59:59")]
    [InlineData("is not a time such as", "soon", "1M", "1y", "ago", "10mago", "2026-02-30", "2026-12-25 21:24:15 +0100 UTC", "0001-01-01T00:00:00+05:00", "Mon Dec 25 21:24:15 UTC 2026")]
    public void What_is_ambiguous_or_impossible_is_refused_with_what_to_type(string advice, params string[] texts) => Assert.All(texts, text =>
        Assert.Contains(advice, Assert.Throws<FormatException>(() => MomentText.Parse(text, Now, Zone)).Message, StringComparison.Ordinal));

    [Fact]
    public void Yesterday_is_that_of_the_users_zone() =>
        Assert.Equal(Now.AddMinutes(65), MomentText.Parse("yesterday 14:05", Now.AddHours(11.5), Zone).Time);

    [Fact]
    public void The_flag_for_times_takes_0_for_now() => Assert.NotNull(ArchiveMoment.ParseTime("0").Ago);

    [Theory]
    [InlineData("cdf818194e3a8c32-r4700-e4812-20261226T120000.000Z", 4812, true)]
    [InlineData("cdf818194e3a8c32-r4700-e4812-untimed", 4812, false)]
    [InlineData("cdf818194e3a8c32-r4700-20261226T120000.000Z", 0, true)]
    [InlineData("cdf818194e3a8c32-r4700-untimed", 0, false)]
    public void A_point_is_read_as_it_is_printed(string word, int entry, bool isTimed)
    {
        PastPoint point = new(0xcdf818194e3a8c32, 4700, (ulong)entry, isTimed ? Now : null);
        Assert.Equal(point, MomentText.Parse(word, Now, Zone).Point);
        Assert.Equal(word, point.ToString());
    }

    [Fact]
    public void A_number_alone_is_a_revision()
    {
        Assert.Equal(default, ArchiveMoment.Target(""));
        Assert.Equal(default, ArchiveMoment.Target("latest"));
        Assert.Equal(new ArchiveTarget(1234, null), ArchiveMoment.Target("1,234"));
        Assert.Equal(new ArchiveTarget(1766697855, null), ArchiveMoment.Target("1766697855"));
        Assert.Equal(new ArchiveTarget(null, DateTimeOffset.UnixEpoch.AddSeconds(5)), ArchiveMoment.Target("@5"));
        Assert.EndsWith("is too large for a revision", Assert.Throws<CommandException>(static () => ArchiveMoment.Target("9223372036854775808")).Message, StringComparison.Ordinal);
    }

    /// <summary>Scripts may use any form that .NET reads, so the rewriting must leave the meaning of those alone.</summary>
    [Fact]
    public void All_forms_that_dotnet_reads_keep_their_meaning()
    {
        string[] dates = ["2020-12-25", "2020/1/2", "12/25/2020", "12-25-20", "Dec 25, 2020", "Friday, 25 December 2020", "25-Dec-2020", "Dec 25 20", "2020-12", "12/2020", "2020年12月25日"];
        string[] clocks = ["", " 21:24", "T21:24:15", " 9:24:15 PM", " 9pm", " 21:24:15.123456789", "  1:2:3"];
        string[] zones = ["", "Z", " Z", " GMT", "GMT", " +1", "+01", "-0530", " -05:30", " GMT+1", " GMT-05:00", " GMT +01:00"];
        string[] texts = [.. from date in dates from clock in clocks from zone in zones select date + clock + zone, .. from date in dates from clock in clocks select $"{clock} {date}"];
        Assert.All(texts, static text =>
        {
            if (DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset expected) && expected <= Now)
                Assert.Equal(expected, MomentText.Parse(text, Now, TimeZoneInfo.Utc).Time);
        });
    }

    private static void AssertTimes(string utc, string[] texts) =>
        Assert.All(texts, text => Assert.Equal(DateTimeOffset.Parse(utc + "Z", CultureInfo.InvariantCulture), MomentText.Parse(text, Now, Zone).Time));

    private static TimeZoneInfo.TransitionTime LastSunday(int month, int hour) => TimeZoneInfo.TransitionTime.CreateFloatingDateRule(new(1, 1, 1, hour, 0, 0), month, 5, DayOfWeek.Sunday);
}
