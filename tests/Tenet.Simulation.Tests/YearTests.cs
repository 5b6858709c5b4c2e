using Tenet.Protocol.Errors;
using Tenet.Simulation.Years;
using Xunit.Abstractions;

namespace Tenet.Simulation.Tests;

/// <summary>With upkeep and a quota for the runaway, a cluster needs no operator.</summary>
public sealed class YearTests(ITestOutputHelper output)
{
    [Theory]
    [Trait("Run", "Long")]
    [InlineData(1UL)]
    [InlineData(2UL)]
    public void In_a_year_only_the_runaway_is_refused_for_space(ulong seed) => RequireGoodYear(seed);

    [Theory]
    [Trait("Run", "Long")]
    [InlineData(3UL)]
    [InlineData(4UL)]
    public void That_holds_with_a_day_of_history_and_with_five_members(ulong seed) => RequireGoodYear(seed);

    private void RequireGoodYear(ulong seed)
    {
        Year kept = new(seed, hasUpkeep: true);
        kept.Run();
        output.WriteLine($"with upkeep: {kept}");
        Assert.DoesNotContain(kept.Load.Failures, static failure => failure.Error.Code == StatusCode.ResourceExhausted);
        Assert.Empty(kept.UnexplainedFailures);
        Assert.InRange(kept.Load.Failures.Count, 0, kept.Load.Writes / 100);
        Assert.True(kept.Load.WrittenBytes >= 100 * Year.QuotaBytes);
        Assert.True(kept is { Load.RunawayRefusals: > 0, Defragmentations: > 0, LostDisks: > 1 });

        Year plain = new(seed, hasUpkeep: false);
        plain.Run();
        output.WriteLine($"without:     {plain}");
        Assert.True(kept.Load.Writes >= plain.Load.Writes);
    }
}
