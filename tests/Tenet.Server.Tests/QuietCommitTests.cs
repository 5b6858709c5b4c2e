using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Tests.Cluster;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests;

/// <summary>When the database is committed, and what users see while it is behind the log.</summary>
public sealed class QuietCommitTests
{
    private static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(200);

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 50)]
    public void Small_writes_share_a_commit_within_ten_seconds_unless_the_interval_is_set(bool isSet, int commits)
    {
        using TestMember member = Settled(options => isSet ? options with { BackendBatchInterval = TimeSpan.FromMilliseconds(100) } : options);
        ulong before = StoredIndex(member);
        HashSet<ulong> stored = [];
        for (int i = 0; i < 50; i++)
        {
            long lease = member.Run(member.Member.Lease.LeaseGrant(new LeaseGrantRequest { TTL = 60 }, member.Call)).ID;
            member.Put("a", new string('x', 600), lease);
            Status(member);
            member.RunFor(Soon);
            stored.Add(StoredIndex(member));
        }

        Assert.Equal(commits, stored.Count(index => index > before));
    }

    [Theory]
    [InlineData("large value")]
    [InlineData("role")]
    [InlineData("alarm")]
    [InlineData("compaction")]
    public void Other_changes_do_not_wait(string change)
    {
        using TestMember member = Settled();
        member.Put("a", "1");
        AlarmRequest alarm = new() { Action = AlarmRequest.Types.AlarmAction.Activate, MemberID = 1, Alarm = AlarmType.Nospace };
        Task call = change switch
        {
            "role" => member.Member.Auth.RoleAdd(new AuthRoleAddRequest { Name = "r" }, member.Call).AsTask(),
            "alarm" => member.Member.Maintenance.Alarm(alarm, member.Call).AsTask(),
            "compaction" => member.Member.Kv.Compact(new CompactionRequest { Revision = 2 }, member.Call).AsTask(),
            _ => member.Member.Kv.Put(TestMember.PutRequest("b", new string('x', 300_000)), member.Call).AsTask(),
        };
        member.Run(call);
        member.RunFor(Soon);
        Assert.Equal(Status(member).RaftAppliedIndex, StoredIndex(member));
    }

    [Theory]
    [InlineData(15_000, true)]
    [InlineData(100_000, false)]
    public void Pages_go_to_the_disk_in_steps_unless_writes_come_fast(int valueBytes, bool hasSteps)
    {
        using TestMember member = Settled();
        int steps = 0;
        member.Disk.WritingBehind = _ => steps++;
        for (int i = 0; i < 200; i++)
        {
            member.Put($"k{i}", new string('x', valueBytes));
            member.RunFor(TimeSpan.FromMilliseconds(5));
        }

        Assert.InRange(StoredIndex(member), 100UL, 210UL);
        Assert.InRange(steps, hasSteps ? 20 : 0, hasSteps ? 40 : 0);
    }

    [Fact]
    public void A_commit_that_somebody_waits_for_has_no_steps()
    {
        using TestMember member = Settled(static options => options with { BackendBatchInterval = TimeSpan.FromSeconds(5) });
        int steps = 0;
        member.Disk.WritingBehind = _ => steps++;
        member.Put("a", new string('x', 1_000_000));
        member.RunFor(TimeSpan.FromSeconds(1));
        member.Run(member.Member.Engine.Requests.Commits.CommitAsync());
        Assert.Equal((Status(member).RaftAppliedIndex, 0), (StoredIndex(member), steps));
    }

    [Fact]
    public void Status_and_quota_count_what_waits_for_its_commit()
    {
        using TestMember member = Settled(static options => options with { QuotaBackendBytes = 200_000 });
        member.Put("a", new string('x', 100_000));
        StatusResponse status = Status(member);
        Assert.True(StoredIndex(member) < status.RaftAppliedIndex);
        Assert.InRange(status.DbSizeInUse, 100_000, status.DbSize);
        Assert.Equal(EtcdErrors.NoSpace, member.Refused(() => member.Member.Kv.Put(TestMember.PutRequest("b", new string('x', 100_000)), member.Call)));
        member.RunFor(Soon);
        Assert.InRange(Status(member).DbSizeInUse, status.DbSizeInUse, 150_000);
    }

    [Fact]
    public void Status_shows_what_a_compaction_has_freed_without_a_further_write()
    {
        using TestMember member = Settled();
        member.Put("a", new string('x', 500_000));
        member.RunFor(Soon);
        member.Run(member.Member.Kv.Compact(new CompactionRequest { Revision = member.Put("a", "1").Header.Revision }, member.Call));
        member.RunFor(Soon);
        Assert.InRange(Status(member).DbSizeInUse, 1, 50_000);
    }

    [Theory]
    [InlineData(false, 200)]
    [InlineData(true, 1_200)]
    public void A_forced_cluster_has_the_last_write_that_its_database_lacked(bool losesPower, int millisecondsLater)
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest survivor = cluster.FollowerOf(cluster.Leader);
        cluster.RunFor(Soon);
        cluster.Put(survivor, "a", "last");
        cluster.RunFor(TimeSpan.FromMilliseconds(millisecondsLater));
        Assert.True(survivor.Running.Engine.Data.Backend.CommittedIndex < survivor.State.AppliedIndex);
        cluster.Network.Connects = static (_, _) => false;
        survivor.Options = survivor.Options with { ForceNewCluster = true };
        SimFileSystem disk = survivor.Disk.Clone();
        for (ulong seed = 1; seed <= (losesPower ? 4UL : 1); seed++)
        {
            survivor.CutPower(losesPower ? disk.Crash(new SeededRandom(seed)) : disk);
            survivor.Start();
            cluster.RunUntil(() => survivor.IsSound);
            Assert.Equal("last", cluster.Get(survivor, "a", serializable: true));
        }
    }

    private static TestMember Settled(Func<MemberOptions, MemberOptions>? configure = null)
    {
        TestMember member = TestMember.Started(configure: configure);
        member.RunFor(Soon);
        return member;
    }

    private static ulong StoredIndex(TestMember member) => member.Member.Engine.Data.Backend.CommittedIndex;

    private static StatusResponse Status(TestMember member) => member.Run(member.Member.Maintenance.Status(new StatusRequest(), member.Call));
}
