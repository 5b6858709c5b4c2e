using Tenet.Protocol.Tenetpb;
using Tenet.Server.Features.Pki;
using Tenet.Server.Tests.Cluster;

namespace Tenet.Server.Tests.Pki;

/// <summary>One member changes the record without a pause, as it does while it issues certificates.</summary>
public sealed class RecordTurnsTests
{
    private readonly TestCluster _cluster = TestCluster.Started();

    private MemberCore Quick => _cluster.Leader.Running.Core;

    private MemberCore Slow => _cluster.FollowerOf(_cluster.Leader).Running.Core;

    [Theory]
    [InlineData(500)]
    [InlineData(900)]
    [InlineData(1300)]
    [InlineData(1900)]
    public void A_slower_member_needs_at_most_three_attempts(int milliseconds)
    {
        (MemberCore quick, MemberCore slow, int attempts) = (Quick, Slow, 0);
        Task<ClusterRecord> waiting = ChangeAsync(slow, milliseconds, () => attempts++);
        RecordTurns turns = new(quick.Local, quick.Data.Members.Record);
        while (!waiting.IsCompleted)
            Take(turns, () => ChangeAsync(quick, 400));
        _cluster.Run(waiting);
        Assert.InRange(attempts, 2, 3);
    }

    [Fact]
    public void A_member_without_a_rival_does_not_wait()
    {
        RecordTurns turns = new(Quick.Local, Quick.Data.Members.Record);
        Assert.InRange(Take(turns, () => ChangeAsync(Quick, 400)), TimeSpan.FromMilliseconds(400), TimeSpan.FromMilliseconds(600));
    }

    [Fact]
    public void The_wait_ends_when_no_attempt_follows()
    {
        RecordTurns turns = new(Quick.Local, Quick.Data.Members.Record);
        TimeSpan took = Take(turns, () => Task.WhenAll(ChangeAsync(Quick, 100), ChangeAsync(Slow, 200)));
        Assert.InRange(took, RecordTurns.AttemptMax, RecordTurns.AttemptMax + TimeSpan.FromSeconds(1));
    }

    /// <summary>Each attempt takes this long between reading the record and proposing the change.</summary>
    private Task<ClusterRecord> ChangeAsync(MemberCore member, int milliseconds, Action? attempted = null) => member.Records.ChangeAsync(
        record =>
        {
            attempted?.Invoke();
            record.Tokens.Add(new RecordedToken());
        },
        (_, cancellation) => Task.Delay(TimeSpan.FromMilliseconds(milliseconds), _cluster.Clock, cancellation),
        default);

    private TimeSpan Take(RecordTurns turns, Func<Task> change)
    {
        long start = _cluster.Clock.GetTimestamp();
        Task turn = turns.TakeAsync(change);
        _cluster.RunUntil(() => turn.IsCompleted);
        Assert.True(turn.IsCompletedSuccessfully);
        return _cluster.Clock.GetElapsedTime(start);
    }
}
