using Tenet.Soak.Growth;

namespace Tenet.Dev.Tests;

/// <summary>What <c>./dev soak</c> takes for a leak, in the samples of an hour.</summary>
public sealed class SoakGrowthTests
{
    private const int Samples = 360, Mebibyte = 1 << 20;

    private static readonly Gauge Memory = new("n1", "memory", Unit.Memory), Descriptors = new("n1", "descriptors", Unit.Count), Log = new("n1", "log", Unit.File);

    [Fact]
    public void A_steady_rise_is_reported()
    {
        Assert.True(Grows(Memory, static at => (100 + (at / 3)) * Mebibyte));
        Assert.True(Grows(Descriptors, static at => 50 + (at / 6)));
        Assert.True(Grows(Log, static at => at * 200));
    }

    [Fact]
    public void A_bound_that_is_reached_early_is_not_reported() => Assert.False(Grows(Log, static at => Math.Min(at, Samples / 3) * Mebibyte));

    [Fact]
    public void A_file_with_a_known_bound_may_rise_up_to_it()
    {
        Assert.False(Grows(Log with { Bound = Mebibyte }, static at => at * 2000));
        Assert.True(Grows(Log with { Bound = Mebibyte }, static at => at * 3000));
    }

    [Fact]
    public void Rotation_is_not_reported() => Assert.False(Grows(Log, static at => at % 20 * Mebibyte));

    [Fact]
    public void A_temporary_file_is_reported_only_if_it_stays()
    {
        Assert.False(Grows(Log, static at => at is > 300 and < 310 ? 64 * Mebibyte : null));
        Assert.True(Grows(Log, static at => at > 250 ? 64 * Mebibyte : null));
    }

    [Fact]
    public void A_member_that_was_stopped_for_long_is_not_reported() => Assert.False(Grows(Memory, static at => at is > 130 and < 230 ? null : 100 * Mebibyte));

    private static bool Grows(Gauge gauge, Func<long, long?> valueAt) =>
        new GrowthReport([.. Enumerable.Range(0, Samples).Select(at => valueAt(at) is { } value ? new Dictionary<Gauge, long> { [gauge] = value } : [])]).Growing.Any();
}
