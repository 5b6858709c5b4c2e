using Tenet.Foundation.Randomness;
using Tenet.Raft;
using Tenet.Server.Consensus;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests;

/// <summary>What clients of a leader see of its group commit. Times are virtual, in microseconds.</summary>
public sealed class GroupCommitTests
{
    private const int Step = 50;
    private const int Duration = 5_000_000;

    [Fact]
    public void A_client_that_is_alone_never_waits()
    {
        Load load = new(round: 2_000, clients: 1);
        Assert.Equal(0, load.Waits.Max());
    }

    [Fact]
    public void Rare_writes_never_wait()
    {
        Load load = new(round: 2_000, interval: 5_000);
        Assert.Equal(0, load.Waits.Max());
    }

    [Fact]
    public void Writes_that_come_faster_than_rounds_share_them_and_wait_for_a_few_milliseconds_at_most()
    {
        Load load = new(round: 2_000, interval: 700);
        Assert.All(load.Rounds.TakeLast(500), static writes => Assert.InRange(writes, 8, 9));
        Assert.InRange(load.Waits.Max(), 2_000, 6_000);
    }

    [Fact]
    public void On_a_fast_machine_a_write_waits_only_for_the_round_under_way()
    {
        Load load = new(round: 400, interval: 150);
        Assert.InRange(load.Waits.Max(), Step, 400);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(16)]
    public void Clients_that_wait_for_their_answers_are_hardly_ever_paused(int clients)
    {
        Load load = new(round: 2_000, clients: clients);
        Assert.InRange(load.Rounds.Count, Duration / 2_200, Duration / 2_000 + 1);
    }

    [Theory]
    [InlineData(30_000, 1_000)]
    [InlineData(30_000, 700)]
    [InlineData(3_700, 700)]
    [InlineData(3_700, 3_000)]
    [InlineData(6_000, 5_000)]
    public void Between_distant_members_rounds_overlap(long round, long interval)
    {
        Load load = new(round, interval);
        Assert.Equal(0, load.Waits.Skip(50).Max());
    }

    [Fact]
    public void A_round_that_never_ends_holds_nothing_back_for_long()
    {
        Load load = new(round: Duration, interval: 1_000);
        Assert.InRange(load.Waits.Max(), 1_000, 12_000);
    }

    [Fact]
    public void A_member_that_is_alone_answers_as_soon_as_it_has_synced()
    {
        using TestMember member = TestMember.Started();
        for (int sync = 0; sync < 100; sync++)
        {
            member.Stalled = "log";
            Task before = PutAndRun();
            member.Clock.Advance(TimeSpan.FromMilliseconds(2));
            Task during = PutAndRun();
            member.Stalled = null;
            Task after = PutAndRun();
            Assert.All([before, during, after], static put => Assert.True(put.IsCompletedSuccessfully));
        }

        Task PutAndRun()
        {
            Task put = member.Member.Kv.Put(TestMember.PutRequest("k", "v"), member.Call).AsTask();
            while (member.Round())
            {
                // The clock stands still, so a pause would never end.
            }

            return put;
        }
    }

    /// <summary>A leader of three whose followers acknowledge after a fixed time.</summary>
    private sealed class Load : TimeProvider, IRaftLog
    {
        private const ulong Term = 1;

        private readonly RaftNode _node;

        /// <param name="round">The time from a proposal to its commit.</param>
        /// <param name="interval">The time between two writes that depend on no answer.</param>
        /// <param name="clients">Clients that write again soon after each answer.</param>
        public Load(long round, long interval = 0, int clients = 0)
        {
            MemoryStorage storage = new();
            storage.ApplySnapshot(new Snapshot(1, 0, new ConfState([1, 2, 3], []), default));
            _node = new RaftNode(new RaftOptions { Id = 1, PreVote = false }, storage, new SeededRandom(1), this);
            _node.Campaign();
            _node.Step(new VoteResponse(1, 2, Term, PreVote: false, Reject: false));
            _node.Step(new VoteResponse(1, 3, Term, PreVote: false, Reject: false));
            Assert.Equal(RaftRole.Leader, _node.Role);
            Acknowledge(_node.LastIndex);
            Run(round, interval, clients);
        }

        public List<long> Waits { get; } = [];

        /// <summary>The number of writes of each round.</summary>
        public List<int> Rounds { get; } = [];

        public override long TimestampFrequency => 1_000_000;

        public void Write(RaftLogLevel level, string line)
        {
            // Not what is tested.
        }

        private void Run(long round, long interval, int clients)
        {
            GroupCommit group = new(_node, this);
            List<long> coming = [.. Enumerable.Range(0, clients).Select(static client => client * 300L)];
            List<long> waiting = [];
            Queue<(long EndsAt, ulong Index, int Writes)> rounds = new();
            for (long now = 0; now < Duration; now += Step)
            {
                if (rounds.TryPeek(out (long EndsAt, ulong Index, int Writes) first) && first.EndsAt <= now)
                {
                    Acknowledge(rounds.Dequeue().Index);
                    coming.AddRange(Enumerable.Repeat(now + 2 * Step, clients == 0 ? 0 : first.Writes));
                }

                waiting.AddRange(Enumerable.Repeat(now, coming.RemoveAll(at => at <= now) + (interval > 0 && now % interval == 0 ? 1 : 0)));
                if (group.Holds(waiting.Count, now))
                    continue;
                if (waiting.Count > 0)
                    _node.Propose(new byte[1]);
                group.Proposed(now);
                if (waiting.Count == 0)
                    continue;
                rounds.Enqueue((now + round, _node.LastIndex, waiting.Count));
                Rounds.Add(waiting.Count);
                Waits.AddRange(waiting.Select(since => now - since));
                waiting.Clear();
            }
        }

        private void Acknowledge(ulong index)
        {
            _node.Step(new AppendResponse(1, 2, Term, index));
            _node.Step(new AppendResponse(1, 3, Term, index));
        }
    }
}
