using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Findings;
using Tenet.Server.Peers;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests.Cluster;

/// <summary>A cluster that works, but is not well: slow syncs, frequent elections, and wrong clocks.</summary>
public sealed class WarningTests
{
    private TestCluster _cluster = null!;

    [Theory]
    [InlineData("/wal", 0.45, 1, null)]
    [InlineData("/wal", 0.55, 1, "syncs of its write-ahead log took more than 0.5 s, on average 0.55 s.")]
    [InlineData("/wal", 0.55, 50, "syncs of its write-ahead log")]
    [InlineData("/wal", 0.55, 150, null)]
    [InlineData("/db", 0.1, 1, null)]
    [InlineData("/db", 0.15, 1, "commits of its database took more than 0.25 s, on average 0.3 s.")]
    public void A_disk_is_slow_if_more_than_one_sync_in_a_hundred_is(string file, double seconds, int oneIn, string? text)
    {
        _cluster = TestCluster.Started(1);
        int syncs = 0;
        OnSync(file, () => ++syncs % oneIn == 0 ? seconds : 0);
        Write(slices: 8, putsEach: oneIn);
        Assert.Equal(text is null ? "" : "disk-slow", Said());
        Assert.All(Findings(_cluster[0]), finding => Assert.Contains(text!, finding.Text, StringComparison.Ordinal));
        Assert.Equal(text is not null, _cluster[0].Metrics.Contains("tenet_finding_level{code=\"disk-slow\"} 2"));
    }

    [Fact]
    public void Earlier_fast_syncs_do_not_hide_a_slow_disk_and_the_warning_ends_when_it_is_fast_or_idle()
    {
        _cluster = TestCluster.Started(1);
        Write(slices: 1, putsEach: 700);
        foreach (Action end in new Action[] { () => Write(slices: 1, putsEach: 700), () => Skip(minutes: 5) })
        {
            OnSync("/wal", static () => 0.6);
            Write(slices: 6);
            Assert.Equal("A disk of n1 is slow", Assert.Single(Findings(_cluster[0])).Title);
            OnSync("/wal", static () => 0);
            end();
            Assert.Equal("", Said());
        }
    }

    [Fact]
    public void One_pause_of_an_idle_members_disk_is_no_slow_disk()
    {
        _cluster = TestCluster.Started(1);
        OnSync("/wal", static () => 1);
        Write(slices: 1, putsEach: 3);
        Run(60);
        Assert.Equal("", Said());
    }

    [Fact]
    public void Commits_that_take_long_because_they_are_large_are_no_slow_disk()
    {
        _cluster = TestCluster.Started(1);
        OnSync("/db", static () => 0.15);
        Write(slices: 8, value: new string('v', 1_000_000));
        Assert.Equal("", Said());
    }

    [Fact]
    public void Commits_that_take_long_before_they_sync_are_no_slow_disk()
    {
        _cluster = TestCluster.Started(1);
        _cluster[0].Disk.Faults = new Delay(_cluster.Clock, static operation => operation.Operation == DiskOperation.Write && operation.Path.EndsWith("/db", StringComparison.Ordinal) ? 0.2 : 0);
        Write(slices: 8);
        Assert.Equal("", Said());
    }

    [Theory]
    [InlineData("crash")]
    [InlineData("stall")]
    [InlineData("partition")]
    public void All_members_warn_of_the_fourth_lost_leader_and_name_them_for_a_quarter_of_an_hour(string trouble)
    {
        _cluster = TestCluster.Started();
        List<string> lost = [];
        while (lost.Count < 4)
        {
            Assert.Equal("", Said());
            lost.Add(LoseLeader(trouble).Name);
        }

        // A member that has missed the last election, or forgotten all, hears of them in the next one.
        HandOver();
        Assert.Equal($"elections-frequent {string.Join(',', lost.Distinct().Order())}", Said());
        Assert.All(_cluster.Members, static member => Assert.Contains("cut off 4 times", Assert.Single(Findings(member)).Text, StringComparison.Ordinal));
        Skip(minutes: 14);
        Assert.StartsWith("elections-frequent", Said(), StringComparison.Ordinal);
        Skip(minutes: 1);
        Assert.Equal("", Said());
    }

    [Theory]
    [InlineData("move")]
    [InlineData("restart")]
    [InlineData("priority")]
    public void Planned_changes_of_the_leader_do_not_count(string kind)
    {
        _cluster = TestCluster.Started(configure: options => options with { LeaderPriority = kind == "priority" && options.Name == "n1" ? 5u : 0 });
        for (int i = 0; i < 3; i++)
            LoseLeader("crash");
        ulong term = _cluster.Leader.State.Term;
        while (_cluster.Leader.State.Term < term + (kind == "priority" ? 2u : 5u))
        {
            while (kind == "priority" && _cluster.Leader != _cluster[0])
                Run(5);
            if (kind == "move")
                HandOver();
            else
                Restart(_cluster.Leader);
        }

        Assert.Equal("", Said());
    }

    [Fact]
    public void The_removal_of_a_leader_does_not_count()
    {
        _cluster = TestCluster.Started(5);
        for (int i = 0; i < 3; i++)
            LoseLeader("crash");
        Run(5);
        ClusterMemberUnderTest leader = _cluster.Leader;
        _cluster.Run(_cluster.FollowerOf(leader).Running.Cluster.MemberRemove(new() { ID = leader.Id }, _cluster.Call));
        Run(5);
        Assert.NotSame(leader, _cluster.Leader);
        Assert.Equal("", Said());
    }

    [Theory]
    [InlineData(new[] { 0, 0.3, 0.9 }, 0, "")]
    [InlineData(new[] { 0, 0, 259_200.5 }, 0, "clocks-differ n3")]
    [InlineData(new[] { -1.5, 0, 0 }, 0, "clocks-differ n1")]
    [InlineData(new[] { 0, 0.2, 1.1 }, 0, "clocks-differ n3")]
    [InlineData(new[] { 0.0, 0, 0 }, 3, "")]
    [InlineData(new[] { 0.0, 60, 0 }, 3, "clocks-differ n2")]
    [InlineData(new[] { 0.0, 60 }, 0, "clocks-differ n1,n2")]
    [InlineData(new[] { 0.0, 60, 120 }, 0, "clocks-differ n1,n2,n3")]
    [InlineData(new[] { 0.0, 60, 0, -60, 0 }, 0, "clocks-differ n2; clocks-differ n4")]
    public void Every_member_names_the_clocks_that_differ_from_the_majority(double[] clocks, double roundTrip, string said)
    {
        _cluster = TestCluster.Started(clocks.Length);

        // All of the round trip is on the way back, so the peer seems late.
        _cluster.Network.Clocks = (from, to) => ClockOffset.Of(TimeAt(from), TimeAt(to), TimeAt(from).AddSeconds(roundTrip));
        Run(10);
        Assert.Equal("", Said());
        Run(10);
        Assert.Equal(said, Said());
        Array.Clear(clocks);
        Assert.Equal("", Said());

        DateTimeOffset TimeAt(ulong id) => _cluster.Clock.GetUtcNow().AddSeconds(clocks[_cluster.Members.FindIndex(member => member.Id == id)]);
    }

    private static Finding[] Findings(ClusterMemberUnderTest member)
    {
        MemberReport report = new() { IsRestricted = true };
        member.Running.Findings.Describe(report);
        return [.. report.Findings];
    }

    /// <summary>What all members agree on.</summary>
    private string Said() => Assert.Single(_cluster.Running
        .Select(static member => string.Join("; ", Findings(member).Select(static finding => $"{finding.Code} {string.Join(',', finding.Members.Order())}".Trim()).Order()))
        .Distinct());

    private ClusterMemberUnderTest LoseLeader(string trouble)
    {
        ClusterMemberUnderTest leader = _cluster.Leader;
        if (trouble == "crash")
            leader.CutPower(new SeededRandom(1));
        leader.Stalled = trouble == "stall" ? ["log"] : [];
        _cluster.Network.Connects = (from, to) => trouble != "partition" || (from != leader.Id && to != leader.Id);
        _ = _cluster.FollowerOf(leader).Running.Kv.Put(TestMember.PutRequest("a", "1"), _cluster.Call).AsTask();
        _cluster.RunUntil(() => _cluster.FindLeader() is { } next && next != leader);
        (leader.Stalled, _cluster.Network.Connects) = ([], static (_, _) => true);
        if (!leader.IsRunning)
            leader.Start();
        Run(5);
        return leader;
    }

    private void HandOver()
    {
        ClusterMemberUnderTest next = _cluster.FollowerOf(_cluster.Leader);
        _cluster.Run(_cluster.Leader.Running.Maintenance.MoveLeader(new() { TargetID = next.Id }, _cluster.Call));
        _cluster.Settle();
    }

    private void Restart(ClusterMemberUnderTest member)
    {
        member.Stop();
        member.Start();
        Run(5);
    }

    private void OnSync(string file, Func<double> seconds) =>
        _cluster[0].Disk.Faults = new Delay(_cluster.Clock, operation => operation.IsSync && operation.Path.Contains(file, StringComparison.Ordinal) ? seconds() : 0);

    private void Write(int slices, int putsEach = 1, string value = "v")
    {
        for (int i = 0; i < slices * putsEach; i++)
        {
            _cluster.Put(_cluster[0], "a", value);
            if ((i + 1) % putsEach != 0)
                continue;
            _cluster.CommitDatabases();
            Run(5);
        }
    }

    private void Skip(int minutes)
    {
        _cluster.Clock.Advance(TimeSpan.FromMinutes(minutes));
        _cluster.RunFor(TimeSpan.FromSeconds(0.2));
    }

    private void Run(int seconds)
    {
        for (TimeSpan passed = default; passed.TotalSeconds < seconds; passed += MemberFindings.Interval)
        {
            _cluster.RunFor(MemberFindings.Interval);
            foreach (ClusterMemberUnderTest member in _cluster.Running)
                member.Running.Findings.Tick();
        }
    }

    private sealed class Delay(VirtualClock clock, Func<DiskEvent, double> seconds) : IDiskFaults
    {
        public void Before(in DiskEvent operation)
        {
            if (seconds(operation) is > 0 and var delay)
                clock.Advance(TimeSpan.FromSeconds(delay));
        }
    }
}
