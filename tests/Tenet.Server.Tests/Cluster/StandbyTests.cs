using System.Globalization;
using System.Text;
using Tenet.Foundation.Files;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Server.Features.Sites;
using ClusterMember = Tenet.State.Members.ClusterMember;

namespace Tenet.Server.Tests.Cluster;

public sealed class StandbyTests
{
    private readonly TestCluster _cluster = TestCluster.Started();
    private readonly ClusterMemberUnderTest _standby;

    public StandbyTests()
    {
        (_standby, ClusterMember description) = _cluster.Newcomer(isLearner: true);
        Assert.Null(_cluster.Change(_cluster.Leader, ConfChangeType.AddLearnerNode, description).Error);
        _cluster.Settle();
        _standby.Options = _standby.Options with { IsStandby = true };
        _standby.Start();
        _cluster.RunFor(TimeSpan.FromSeconds(3));
    }

    private double Lag =>
        double.Parse(_standby.Metrics.Single(static line => line.StartsWith("tenet_standby_lag_seconds ", StringComparison.Ordinal)).Split(' ')[1], CultureInfo.InvariantCulture);

    [Fact]
    public void The_lag_grows_while_it_is_cut_off_also_across_a_restart()
    {
        Assert.InRange(Lag, 0, 1.1);
        _cluster.Network.Connects = (from, to) => from != _standby.Id && to != _standby.Id;
        _cluster.RunFor(TimeSpan.FromSeconds(10));
        Assert.InRange(Lag, 10, 12);
        _standby.CutPower(new SeededRandom(1));
        _standby.Start();
        Assert.InRange(Lag, 10, 14);
        _cluster.Network.Connects = static (_, _) => true;
        _cluster.RunFor(TimeSpan.FromSeconds(3));
        Assert.InRange(Lag, 0, 1.1);
    }

    [Fact]
    public void A_note_that_the_disk_has_refused_is_written_later_although_the_standby_is_cut_off()
    {
        _standby.Disk.Faults = new RefusedNote();
        _cluster.RunFor(TimeSpan.FromSeconds(10));
        DateTimeOffset cutAt = _cluster.Clock.GetUtcNow();
        _cluster.Network.Connects = (from, to) => from != _standby.Id && to != _standby.Id;
        _cluster.RunFor(TimeSpan.FromSeconds(10));
        _standby.Disk.Faults = null;
        _cluster.RunFor(TimeSpan.FromSeconds(20));
        Assert.InRange((cutAt - StandbyNote.Read(_standby.Disk, "/data/member")!.Time).TotalSeconds, 0, 1.1);
    }

    [Fact]
    public void It_is_promoted_only_without_the_flag()
    {
        MemberPromoteResponse Promote() => _cluster.Run(_cluster.FollowerOf(_cluster.Leader).Running.Cluster.MemberPromote(new MemberPromoteRequest { ID = _standby.Id }, _cluster.Call));
        Assert.Contains("is a standby", Assert.Throws<RefusalException>(Promote).Message);
        _standby.Stop();
        _standby.Options = _standby.Options with { IsStandby = false };
        _standby.Start();
        _cluster.RunFor(TimeSpan.FromSeconds(1));
        Assert.DoesNotContain(Promote().Members, static member => member.IsLearner);
    }

    [Fact]
    [Trait("Run", "Long")]
    public void After_lost_disks_a_voter_votes_again_and_the_standby_does_not()
    {
        foreach (ClusterMemberUnderTest member in new[] { _standby, _cluster.FollowerOf(_cluster.Leader) })
        {
            member.CutPower(new SimFileSystem());
            member.Heal();
            _cluster.RunFor(TimeSpan.FromSeconds(3));
            Assert.Equal([_standby.Id], _cluster.Leader.Running.Peers.Members.Learners);
            Assert.Equal(3, _cluster.Leader.Running.Peers.Members.Voters.Count);
            Assert.InRange(Lag, 0, 1.1);
        }
    }

    [Fact]
    public void A_note_of_version_1_is_read_unless_it_is_damaged()
    {
        const string Sample = "tenet-standby 1 abc 2026-05-01T12:00:00.0000000Z 42 https://a:2380 https://b:2380 c55a4cd9\n";
        StandbyNote? Read(string text)
        {
            WholeFile.Write(_standby.Disk, "/data/standby", Encoding.UTF8.GetBytes(text));
            return StandbyNote.Read(_standby.Disk, "/data");
        }

        Assert.Equivalent(new StandbyNote(0xabc, new DateTimeOffset(2026, 5, 1, 12, 0, 0, TimeSpan.Zero), 42, ["https://a:2380", "https://b:2380"]), Read(Sample));
        Assert.Null(Read(Sample.Replace("T12", "T13", StringComparison.Ordinal)));
    }

    private sealed class RefusedNote : IDiskFaults
    {
        public void Before(in DiskEvent operation)
        {
            if (operation.Path.Contains("/standby", StringComparison.Ordinal))
                throw new IOException("no space left on device");
        }
    }
}
