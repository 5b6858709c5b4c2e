using Tenet.Server.Messages;

namespace Tenet.Server.Tests.Cluster;

/// <summary>A follower that hears from its leader but cannot apply entries, as with a disk that hangs.</summary>
public sealed class StalledFollowerTests
{
    private readonly TestCluster _cluster = TestCluster.Started();
    private readonly ClusterMemberUnderTest _follower;

    public StalledFollowerTests()
    {
        _cluster.Settle();
        _follower = _cluster.FollowerOf(_cluster.Leader);
        _follower.Stalled = ["apply"];
        _cluster.Put(_cluster.Leader, "k", "new");
    }

    [Fact]
    public void A_stalled_follower_fails_its_health_check_within_the_request_timeout()
    {
        Task<string?> probe = _follower.Running.ProbeReadAsync(serializable: false, default).AsTask();
        _cluster.RunFor(_follower.Options.RequestTimeout + TimeSpan.FromSeconds(1));
        Assert.True(probe.IsCompleted);
        Assert.Equal(Stall.Apply.Reason, _cluster.Run(probe));
    }

    [Fact]
    public void A_stalled_follower_limits_its_read_index_requests_and_answers_all_reads_afterwards()
    {
        int asked = 0;
        _cluster.Network.Loses = message =>
        {
            asked += message.Type == Raft.MessageType.MsgReadIndex ? 1 : 0;
            return false;
        };
        List<Task> reads = [];
        for (int i = 0; i < 1_500; i++)
        {
            reads.Add(_follower.Running.Engine.Requests.Reads.WaitAsync(default).AsTask());
            _cluster.RunFor(TimeSpan.FromMilliseconds(1));
        }

        Assert.InRange(asked, 1, 1_024);
        Assert.DoesNotContain(reads, static read => read.IsCompleted);
        _follower.Stalled = [];
        _cluster.RunUntil(() => reads.TrueForAll(static read => read.IsCompletedSuccessfully));
    }
}
