using Tenet.Archive;
using Tenet.Foundation.Files.Simulation;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests.Archiving;

/// <summary>A forcing raises the revision without an entry, so no restore may replay entries across it.</summary>
public sealed class ForcedClusterTests : ArchiveTestBase
{
    [Fact]
    public void It_goes_on_in_an_archive_that_has_nothing_later_and_earlier_states_stay()
    {
        TestMember first = Started();
        PutSpaced(first, "a", "b");
        first.Dispose();
        using TestMember forced = Forced(first.Disk, first);
        long revision = forced.Put("k", "c").Header.Revision;
        forced.RunFor(3 * Interval);

        Assert.Equal((revision, "k=c"), (Restored(default), Keys(default)));
        Assert.Equal("k=a", Keys(new ArchiveTarget(2, null)));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(8)]
    public void It_never_continues_writes_that_it_has_given_up(int lost)
    {
        TestMember first = Started();
        PutSpaced(first, "kept");
        SimFileSystem behind = first.Disk.Clone();
        for (int i = 0; i < lost; i++)
            first.Put($"lost{i}", "1");
        first.RunFor(Interval);
        first.Dispose();
        string archived = Keys(default);

        using TestMember forced = Forced(behind, first);
        PutSpaced(forced, Values(12));
        Assert.Equal(archived, Keys(default));
        Assert.Contains(Status(forced).Problems, static problem => problem.Contains("--backup-url of its own", StringComparison.Ordinal));
    }

    private TestMember Forced(SimFileSystem disk, TestMember before)
    {
        VirtualClock clock = new(before.Clock.GetUtcNow() + Interval);
        TestMember member = new(disk.Clone(), static options => options with { ForceNewCluster = true }, seed: 2, clock: clock, replace: environment => environment with { Archive = Store });
        member.Run(member.Member.Ready);
        return member;
    }
}
