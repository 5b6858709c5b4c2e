using Tenet.Hosting.Settings;

namespace Tenet.App.Tests;

public sealed class MemoryLimitTests
{
    [Theory]
    [InlineData("", 0)]
    [InlineData("0", 0)]
    [InlineData("536870912", 536_870_912)]
    [InlineData("512MiB", 536_870_912)]
    [InlineData("512Mi", 536_870_912)]
    [InlineData("512 mb", 512_000_000)]
    [InlineData("1.5G", 1_500_000_000)]
    public void Sizes_are_read_as_people_write_them(string text, long bytes) => Assert.Equal(bytes, MemoryLimit.Parse(text));

    [Theory]
    [InlineData("512", "too small")]
    [InlineData("much", "is no size")]
    [InlineData("-1G", "is no size")]
    [InlineData("1.2.3G", "is no size")]
    [InlineData("99999999999T", "is no size")]
    public void Others_are_refused_with_advice(string text, string problem) =>
        Assert.Contains(problem, Assert.Throws<FlagsRefusedException>(() => MemoryLimit.Parse(text)).Message);
}
