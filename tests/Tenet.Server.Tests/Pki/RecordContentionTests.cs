using Tenet.Protocol.Errors;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Records;
using Tenet.Server.Tests.Cluster;

namespace Tenet.Server.Tests.Pki;

/// <summary>A follower's change of the record takes longer than the leader's, so it can lose many times in a row.</summary>
public sealed class RecordContentionTests
{
    [Fact]
    public void A_change_outlasts_a_burst_of_changes_at_another_member()
    {
        TestCluster cluster = TestCluster.Started();
        ClusterRecord record = cluster.Run(LoseAsync(cluster, times: 50, TimeSpan.FromMilliseconds(50)));
        Assert.Equal(51, record.Tokens.Count);
    }

    [Fact]
    public void A_change_that_never_wins_is_refused()
    {
        TestCluster cluster = TestCluster.Started();
        Assert.Equal(RecordErrors.RecordBusy, Assert.Throws<RefusalException>(() => cluster.Run(LoseAsync(cluster, int.MaxValue, TimeSpan.FromMilliseconds(200)))).Error);
    }

    private static Task<ClusterRecord> LoseAsync(TestCluster cluster, int times, TimeSpan pause)
    {
        (MemberCore winner, MemberCore loser) = (cluster.Leader.Running.Core, cluster.FollowerOf(cluster.Leader).Running.Core);
        return loser.Records.ChangeAsync(Change, LetOtherWinAsync, default);

        static void Change(ClusterRecord record) => record.Tokens.Add(new RecordedToken());

        async Task LetOtherWinAsync(ClusterRecord next, CancellationToken cancellation)
        {
            if (times-- <= 0)
                return;
            await winner.Records.ChangeAsync(Change, requireKept: null, cancellation);
            await Task.Delay(pause, loser.Local.Clock, cancellation);
        }
    }
}
