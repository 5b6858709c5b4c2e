using Tenet.Simulation.Archives;
using Xunit.Abstractions;

namespace Tenet.Simulation.Tests;

/// <summary>Whatever befalls an archive, a restore gives the state that was asked for or is refused, and most are given.</summary>
public sealed class ArchiveStoryTests(ITestOutputHelper output)
{
    [Fact]
    [Trait("Run", "Long")]
    public void Each_restore_equals_the_model_or_is_refused() => RequireToPass(1, 6);

    [Fact]
    [Trait("Run", "Long")]
    public void More_stories_meet_every_fault_and_give_most_restores()
    {
        ArchiveCounts counts = RequireToPass(7, 150);

        Assert.False(counts.RefuseTooMuch(areStories: true), counts.ToString());
        Assert.All(Enum.GetValues<ArchiveEvent>(), what => Assert.True(counts[what] > 0, $"no {what}: {counts}"));
        Assert.All(Enum.GetValues<RestoreKind>(), kind => Assert.True(counts[kind].Given > counts[kind].Refused, $"too few of {kind}: {counts}"));
    }

    /// <param name="seed">A story with encryption, whose salts are not decided by the seed, and with damaged objects.</param>
    [Theory]
    [InlineData(26UL)]
    [Trait("Run", "Long")]
    public void The_same_seed_gives_the_same_story_twice(ulong seed) => Assert.Equal(Runner.RunStory(seed).Hash, Runner.RunStory(seed).Hash);

    private ArchiveCounts RequireToPass(ulong first, ulong last)
    {
        ArchiveCounts counts = new();
        for (ulong seed = first; seed <= last; seed++)
        {
            RunResult result = Runner.RunStory(seed);
            Assert.True(result.Failure is null, result.Report);
            counts.Add(result.Archive);
        }

        output.WriteLine(counts.ToString());
        return counts;
    }
}
