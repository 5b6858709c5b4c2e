namespace Tenet.Ctl.Tests.Undoing.Model;

/// <summary>Random histories with compactions, changes of users and branching restores.</summary>
public sealed class TimelineModelTests
{
    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 6)];

    [Fact]
    [Trait("Run", "Long")]
    public Task Every_reader_and_every_rollback_agrees_with_a_model() => RunAsync(0, timelines: 2, rounds: 1);

    [Theory]
    [Trait("Run", "Long")]
    [MemberData(nameof(Seeds))]
    public Task They_agree_over_more_timelines(int seed) => RunAsync(seed, timelines: 4, rounds: 3);

    private static async Task RunAsync(int seed, int timelines, int rounds)
    {
        await using ModelStory story = new(seed);
        await story.RunAsync(timelines, rounds);
        Assert.NotEqual(0, story.Undone);
    }
}
