using Tenet.Foundation.Randomness;
using Tenet.Raft;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests.Cluster;

public sealed class SlowDiskTests
{
    private readonly TestCluster _cluster = TestCluster.Started();
    private readonly SeededRandom _random = new(1);
    private readonly Dictionary<ClusterMemberUnderTest, (long StartedAt, StorageAppend[] Appends)> _syncs = [];

    [Theory]
    [InlineData(0.6)]
    [InlineData(3)]
    [InlineData(100)]
    public void A_leader_stays_while_all_disks_are_slow_and_when_they_recover(double syncSeconds)
    {
        ClusterMemberUnderTest leader = _cluster.Leader;
        ulong term = leader.State.Term;
        Write(15, member => member == leader ? 1.3 * syncSeconds : syncSeconds);
        Write(0.5, member => member == leader ? syncSeconds : 0);
        Write(3, static _ => 0);
        Assert.All(_cluster.Members, member => Assert.Equal(term, member.State.Term));
    }

    [Fact]
    public void A_leader_stays_if_only_a_minority_does_better_and_leaves_when_a_majority_does()
    {
        ClusterMemberUnderTest leader = _cluster.Leader;
        ClusterMemberUnderTest fast = _cluster.FollowerOf(leader);
        Write(10, member => member == fast ? 0 : 100);
        Assert.Same(leader, _cluster.FindLeader());
        Write(2, member => member == leader ? 100 : 0);
        Assert.Contains(_cluster.Members, member => member != leader && member.State.IsLeader);
    }

    [Theory]
    [InlineData(0.8)]
    [InlineData(2.5)]
    public void Members_with_slow_disks_elect_a_leader_at_the_first_try(double syncSeconds)
    {
        ClusterMemberUnderTest old = _cluster.Leader;
        ulong term = old.State.Term;
        Write(5, _ => syncSeconds);
        old.CutPower(_random);
        Write(3 + 4 * syncSeconds, _ => syncSeconds);
        Assert.Equal(term + 1, _cluster.FindLeader()?.State.Term);
    }

    private void Write(double seconds, Func<ClusterMemberUnderTest, double> syncSeconds)
    {
        for (int step = 0; step < seconds / WaitingTime.Step.TotalSeconds; step++)
        {
            foreach (ClusterMemberUnderTest member in _cluster.Running)
            {
                Sync(member, syncSeconds(member));
                if (_random.Chance(0.03))
                    _ = member.Running.Kv.Put(TestMember.PutRequest("a", "1"), _cluster.Call).AsTask();
            }

            _cluster.RunFor(WaitingTime.Step);
        }
    }

    /// <summary>Runs the log loop, and holds its report back for the time of a sync. What arrives meanwhile waits for the next one.</summary>
    private void Sync(ClusterMemberUnderTest member, double seconds)
    {
        member.Stalled = ["log"];
        (long startedAt, StorageAppend[] appends) = _syncs.GetValueOrDefault(member, (0, []));
        if (appends.Any(static append => append.MustSync) && _cluster.Clock.GetElapsedTime(startedAt).TotalSeconds < seconds)
            return;
        Threads.Mailbox<StorageAppend> persisted = member.Running.Engine.Inboxes.Consensus.Persisted;
        member.Running.Turns.Single(static turn => turn.Name == "log").RunTurn();
        _syncs[member] = (_cluster.Clock.GetTimestamp(), [.. persisted.TakeAll()]);
        foreach (StorageAppend append in appends)
            persisted.TryPost(append);
    }
}
