using Tenet.Archive;
using Tenet.Foundation.Files.Simulation;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Features.Archive;
using Tenet.Server.Tests.Cluster;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests.Archiving;

/// <summary>The log that waits for the archive shares a small disk with the writes.</summary>
public sealed class TightDiskTests : ArchiveTestBase
{
    private const int SegmentBytes = 1 << 20;

    private static readonly string Large = new('v', 100_000);

    [Fact]
    public void An_archive_that_is_away_loses_its_segments_before_a_write_is_refused_and_says_so()
    {
        FailingStore store = new(Store);
        (TestCluster cluster, ClusterMemberUnderTest member) = OnDisk(store, 14 << 20);
        store.BeforeChange = static _ => throw new IOException("the store is away");
        Rewrite(cluster, 40);
        Assert.False(member.Log.Has(LogClaim.Lost), "four segments fit");

        Rewrite(cluster, 110);
        Assert.True(member.Log.Has(LogClaim.Lost));
        Assert.Contains("archive-gap", Codes(cluster));

        store.BeforeChange = static _ => { };
        cluster.Put(member, "k", "afterwards");
        cluster.RunFor(3 * Interval);
        Assert.Single(Catalog().Holes);
        Assert.Equal("k=afterwards", Keys(default));
    }

    [Fact]
    public void A_working_archive_gets_each_segment_of_a_disk_that_holds_only_two()
    {
        (TestCluster cluster, _) = OnDisk(Store, 8 << 20);
        Rewrite(cluster, 60);
        cluster.RunFor(2 * Interval);
        Assert.Empty(Catalog().Holes);
        Assert.DoesNotContain("archive-gap", Codes(cluster));
    }

    private static (TestCluster Cluster, ClusterMemberUnderTest Member) OnDisk(IArchiveStore store, long capacity)
    {
        TestCluster cluster = new(1, static options => options with { SnapshotCatchUpBytes = SegmentBytes / 4 }) { Archive = store };
        (cluster[0].Disk, cluster[0].WalSegmentBytes) = (new SimFileSystem { CapacityBytes = capacity }, SegmentBytes);
        cluster[0].Start();
        cluster.Put(cluster.Leader, "k", "first");
        cluster.RunFor(2 * Interval);
        return (cluster, cluster[0]);
    }

    /// <summary>The log grows, and the database does not.</summary>
    private static void Rewrite(TestCluster cluster, int times)
    {
        for (int i = 0; i < times; i++)
        {
            long revision = cluster.Put(cluster[0], "k", Large).Header.Revision;
            cluster.Run(cluster[0].Running.Kv.Compact(new() { Revision = revision, Physical = true }, cluster.Call));
            cluster.RunFor(TimeSpan.FromMilliseconds(100));
        }
    }

    private static IEnumerable<string> Codes(TestCluster cluster) =>
        cluster.Run(cluster[0].Running.CallAsync(Routes.Report, new ReportRequest(), new TestCall())).Findings.Select(static finding => finding.Code);
}
