using Tenet.Archive;
using Tenet.Server.Features.Archive;
using Tenet.Server.Tests.Cluster;
using Tenet.Server.Tests.SelfHealing;

namespace Tenet.Server.Tests.Archiving;

/// <summary>A member that got a snapshot leads before the archive has the entries up to it. The simulator found this with seed 3000408.</summary>
public sealed class GapTests : ArchiveTestBase
{
    private const int Writes = 120;

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void A_follower_archives_the_entries_that_the_leader_never_had(int failedUploads)
    {
        FailingStore store = new(Store);
        (TestCluster cluster, ClusterMemberUnderTest leader) = LedWithShortLog(store);
        cluster.RunUntil(() => Catalog().Holes.Any(), "the leader begins a new chain");
        string missing = $"/log/{Catalog().Holes.Single().First:D20}-";
        store.BeforeChange = name =>
        {
            if (name.Contains(missing, StringComparison.Ordinal) && failedUploads-- > 0)
                throw new IOException("the store is busy");
        };
        cluster.FollowerOf(leader).Stalled = [];
        cluster.RunFor(4 * Interval);
        cluster.Put(leader, "k", "later");
        cluster.RunFor(2 * Interval);

        Assert.Empty(Verify().Problems);
        foreach (int number in (int[])[1, Writes / 2, Writes])
            Assert.Equal($"k=v{number}", Keys(new ArchiveTarget(number + 1, null)));
        Assert.Equal("k=later", Keys(default));
    }

    /// <summary>The simulator found this with seed 5340001.</summary>
    [Fact]
    public void A_restore_goes_across_the_filled_gap_while_the_new_chain_has_no_copy()
    {
        FillGapWithoutCopy();
        Assert.Equal("k=later", Keys(default));
    }

    /// <summary>The simulator found this with seed 576366.</summary>
    [Fact]
    public void A_restore_across_the_filled_gap_names_any_object_that_it_fails_to_read()
    {
        FillGapWithoutCopy();
        foreach (ObjectName unreadable in Catalog().Covering(Catalog().Bases[^1].Last.Index + 1, ulong.MaxValue))
        {
            Objects = new ArchiveObjects(new FailingStore(Store)
            {
                BeforeRead = name =>
                {
                    if (name == unreadable.ToString())
                        throw new IOException("the store is busy");
                },
            });
            UnreadableObjectException failure = Assert.Throws<UnreadableObjectException>(() => Keys(default));
            Assert.Contains($"{unreadable}: the store is busy", failure.Message, StringComparison.Ordinal);
            Assert.False(failure.IsLasting);
        }
    }

    [Fact]
    public void The_leader_reports_the_gap_once_even_if_its_upload_seems_to_fail()
    {
        FailingStore store = new(Store);
        (TestCluster cluster, ClusterMemberUnderTest leader) = LedWithShortLog(store);
        store.LosesNextAnswer = true;
        cluster.RunFor(3 * Interval);
        Assert.Single(Catalog().Holes);
        Assert.Single(leader.Log.Lines, static line => line.Contains(ArchiveLoop.BeginsAnew, StringComparison.Ordinal));
    }

    /// <summary>The earlier leader is gone. The follower has all entries, but its archive loop is stalled.</summary>
    private static (TestCluster Cluster, ClusterMemberUnderTest Leader) LedWithShortLog(IArchiveStore store)
    {
        TestCluster cluster = new(configure: static options => options with { SnapshotCount = 10, SnapshotCatchUpEntries = 5 }) { Archive = store };
        cluster.Members.ForEach(static member => member.Start());
        (ClusterMemberUnderTest earlier, ClusterMemberUnderTest next) = (cluster.Leader, cluster.FollowerOf(cluster.Leader));
        cluster.RunFor(2 * Interval);
        next.Stop();
        cluster.Members.ForEach(static member => member.Stalled = ["archive"]);
        foreach (string value in Values(Writes))
            cluster.Put(earlier, "k", value);
        next.Start();
        cluster.Settle();
        Assert.Equal(1, cluster.Network.SnapshotsDelivered);
        Harm.MakeLeader(cluster, next);
        earlier.CutPower(earlier.Disk.Clone());
        cluster.Put(next, "k", "next");
        next.Stalled = [];
        return (cluster, next);
    }

    private void FillGapWithoutCopy()
    {
        FailingStore store = new(Store);
        (TestCluster cluster, ClusterMemberUnderTest leader) = LedWithShortLog(store);
        store.BeforeChange = static name =>
        {
            if (name.Contains("/base/", StringComparison.Ordinal))
                throw new IOException("the store is busy");
        };

        // After a pause the last entry of the gap has a mark, at which an object can end.
        leader.Stalled = ["archive"];
        cluster.RunFor(TimeSpan.FromSeconds(2));
        cluster.Put(leader, "k", "first of the new chain");
        leader.Stalled = [];
        cluster.RunUntil(() => Catalog().Holes.Any(), "the leader begins a new chain");
        cluster.FollowerOf(leader).Stalled = [];
        cluster.RunFor(4 * Interval);
        cluster.Put(leader, "k", "later");
        cluster.RunFor(2 * Interval);
    }
}
