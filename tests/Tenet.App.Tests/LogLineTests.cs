using System.Buffers;
using System.Text;
using Tenet.App.Logging;
using Tenet.Foundation.Logging;

namespace Tenet.App.Tests;

public sealed class LogLineTests
{
    private static readonly DateTimeOffset Time = new(2026, 11, 22, 6, 25, 39, TimeSpan.Zero);

    [Fact]
    public void A_json_line_has_etcds_keys_in_etcds_order() => Assert.Equal(
        """{"level":"info","ts":"2026-11-22T06:25:39.000000Z","logger":"raft","caller":"c/M","msg":"text","took":"232µs","n":3,"ok":true,"urls":["a","b"],"none":null,"error":"broken \"x\""}""" + "\n",
        Line(LogFormat.Json, Time, LogLevel.Info, "raft", [
            new("took", TimeSpan.FromTicks(2320)), new("n", 3), new("ok", true), new("urls", new[] { "a", "b" }), new("none", null),
            new("error", new IOException("broken \"x\"")),
        ]));

    [Fact]
    public void A_console_line_has_tabs() =>
        Assert.Equal("2026-11-22T06:25:39.000000Z\twarn\tc/M\ttext\t{\"a\":\"b\"}\n", Line(LogFormat.Console, Time, LogLevel.Warn, null, [new("a", "b")]));

    [Theory]
    [InlineData(nameof(LogFormat.Json))]
    [InlineData(nameof(LogFormat.Console))]
    [InlineData(nameof(LogFormat.Terminal))]
    public void Control_characters_from_callers_do_not_reach_a_terminal(string format)
    {
        const string Name = "x\e]0;title\a\r\n10:00:00.000 info\u009b2Jauth disabled\x7f";
        string line = Line(Enum.Parse<LogFormat>(format), Time, LogLevel.Warn, null, [new("user", Name)]);
        string text = line[..^1].Replace("\e[2m", "").Replace("\e[0m", "").Replace("\e[33m", "").Replace("\t", "");
        Assert.DoesNotContain(text, char.IsControl);
        Assert.Contains("auth disabled", text);
    }

    [Fact]
    public void Another_zone_is_written_without_a_colon() =>
        Assert.Contains("\"ts\":\"2026-11-22T08:25:39.000000+0200\"", Line(LogFormat.Json, Time.ToOffset(TimeSpan.FromHours(2)), LogLevel.Debug, null, []));

    [Fact]
    public void A_frequent_log_line_is_sampled_and_a_rare_one_is_not()
    {
        LogSampler sampler = new();
        int passed = 0;
        for (int i = 0; i < 350; i++)
            passed += sampler.Passes(1, LogLevel.Info, "loud") ? 1 : 0;
        Assert.Equal(102, passed);
        Assert.True(sampler.Passes(1, LogLevel.Info, "quiet"));
        Assert.True(sampler.Passes(2, LogLevel.Info, "loud"));
    }

    [Fact]
    public void Lines_below_the_level_are_dropped()
    {
        using MemoryStream output = new();
        using ProcessLog log = new(LogLevel.Warn, [new("memory", Task.FromResult<Stream>(output), LogFormat.Json, TimeProvider.System)], TimeProvider.System);
        log.Info("no");
        log.Warn("yes");
        log.Flush();
        string text = Encoding.UTF8.GetString(output.ToArray());
        Assert.Contains("\"msg\":\"yes\"", text);
        Assert.DoesNotContain("\"msg\":\"no\"", text);
        Assert.Contains("LogLineTests.Lines_below_the_level_are_dropped", text);
    }

    private static string Line(LogFormat format, DateTimeOffset time, LogLevel level, string? logger, LogField[] fields)
    {
        ArrayBufferWriter<byte> output = new();
        LogLine.Write(output, format, time, level, logger, "c/M", "text", fields);
        return Encoding.UTF8.GetString(output.WrittenSpan);
    }
}
