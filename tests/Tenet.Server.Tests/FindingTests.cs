using Google.Protobuf;
using Tenet.Foundation.Files;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Findings;
using Tenet.Server.Messages;
using Tenet.Server.Services;
using Tenet.Server.Tests.Cluster;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests;

/// <summary>What a member says about itself, on a virtual clock. No loop runs while it answers.</summary>
public sealed class FindingTests
{
    [Fact]
    public void A_restart_of_a_peer_is_no_finding_each_time_but_its_absence_is()
    {
        TestCluster cluster = TestCluster.Started();
        (ClusterMemberUnderTest leader, ClusterMemberUnderTest follower) = (cluster.Leader, cluster.FollowerOf(cluster.Leader));
        foreach (int seconds in new[] { 10, 10, 25 })
        {
            follower.Stop();
            Run(cluster, seconds);
            Assert.Equal(seconds > 10 ? "warning peer-unreachable" : "", Said(leader.Running));
            Assert.Equal(seconds > 10, leader.Metrics.Contains("tenet_finding_level{code=\"peer-unreachable\"} 2"));
            follower.Start();
            Run(cluster, 5);
            Assert.All(cluster.Members, static member => Assert.Equal("", Said(member.Running)));
        }
    }

    [Theory]
    [InlineData("log")]
    [InlineData("apply")]
    [InlineData("consensus")]
    public void A_loop_that_stands_still_is_a_finding_until_it_moves(string loop)
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest follower = cluster.FollowerOf(cluster.Leader);
        Run(cluster, 5);
        follower.Stalled = [loop];
        cluster.Put(cluster.Leader, "a", "1");
        Run(cluster, 10);
        Assert.Equal(("critical stalled", loop == "apply" ? "" : "warning peer-stalled"), (Said(follower.Running), Said(cluster.Leader.Running)));
        follower.Stalled = [];
        Run(cluster, 5);
        Assert.Equal(("", ""), (Said(follower.Running), Said(cluster.Leader.Running)));
    }

    [Fact]
    public void A_member_behind_a_firewall_says_so_and_one_without_a_quorum_too()
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest follower = cluster.FollowerOf(cluster.Leader);
        cluster.Network.Dials = (_, to) => to != follower.Id;
        Run(cluster, 15);
        Assert.Equal("warning peer-one-way", Said(follower.Running));
        cluster.Network.Dials = static (_, _) => true;
        cluster.Network.Connects = static (_, _) => false;
        Run(cluster, 5);
        Assert.All(cluster.Members, static member => Assert.Equal("critical no-leader", Said(member.Running)));
    }

    [Fact]
    public void A_disk_that_another_program_fills_is_a_finding_until_space_is_freed()
    {
        TestCluster cluster = TestCluster.Started(1);
        long used = long.MaxValue - ((IFileSystem)cluster[0].Disk).FreeBytes("/data")!.Value;
        foreach ((long free, string expected) in new[] { (100_000_000L, "warning disk-nearly-full"), (9_000_000, "critical disk-nearly-full"), (200_000_000, "") })
        {
            cluster[0].Disk.CapacityBytes = used + free;
            Run(cluster, 5);
            Assert.Equal(expected, Said(cluster[0].Running));
        }
    }

    [Fact]
    public void Damage_that_a_member_may_not_heal_is_a_finding()
    {
        TestCluster cluster = TestCluster.Started(configure: static options => options with { SelfHeal = false });
        cluster[0].Healing.Database.ReportDamage("a page has a wrong checksum");
        Assert.Equal(["critical database-damaged", "", ""], cluster.Members.Select(static member => Said(member.Running)));
    }

    [Fact]
    public void A_prefix_fills_and_only_root_learns_its_name()
    {
        using TestMember member = TestMember.Started();
        Limit(member, new() { Keys = 5 });
        string[] expected = ["", "", "", "warning prefix-nearly-full", "critical prefix-full"];
        for (int i = 0; i < expected.Length; i++)
        {
            member.Put($"/$(private)/{i}", "1");
            Assert.Equal(expected[i], Said(member.Member));
        }

        AuthTests.Enable(member);
        using TestCall root = AuthTests.LogIn(member, "root", "rootpw");
        using TestCall user = AuthTests.LogIn(member, "u", "upw");
        Finding whole = Assert.Single(member.Run(Ask(member.Member, root)).Findings);
        Assert.StartsWith("/$(private)/ has 5 keys", whole.Text, StringComparison.Ordinal);
        Assert.Contains("quota set PREFIX --keys", whole.Remedy, StringComparison.Ordinal);
        MemberReport restricted = member.Run(Ask(member.Member, user));
        Assert.Equal(("prefix-full", null), (Assert.Single(restricted.Findings).Code, restricted.Archive));
        Assert.Equal(-1, restricted.ToByteArray().AsSpan().IndexOf("private"u8));
        Assert.Equal(EtcdErrors.PermissionDenied, member.Refused(() => Ask(member.Member, user, withDetails: true)));
        Assert.Equal(EtcdErrors.UserNameIsEmpty, member.Refused(() => Ask(member.Member, member.Call)));
    }

    [Fact]
    public void A_login_that_this_member_has_not_applied_is_refused_after_a_second()
    {
        using TestMember member = TestMember.Started();
        AuthTests.Enable(member);
        member.Call.Headers["token"] = "abcdefghijklmnop.1000";
        long began = member.Clock.GetTimestamp();
        Assert.Equal(EtcdErrors.InvalidAuthToken, member.Refused(() => Ask(member.Member, member.Call)));
        Assert.InRange(member.Clock.GetElapsedTime(began).TotalSeconds, 1, 1.5);
    }

    [Fact]
    public void A_refused_write_is_a_problem_for_a_minute_or_until_there_is_room()
    {
        using TestMember member = TestMember.Started();
        Limit(member, new() { Bytes = 1_000 });
        member.Put("/$(private)/small", "1");
        foreach (Action end in new Action[] { () => member.Clock.Advance(TimeSpan.FromMinutes(1)), () => Limit(member, new() { Bytes = 9_000 }) })
        {
            Assert.Throws<RefusalException>(() => member.Put("/$(private)/large", new string('x', 2_000)));
            Assert.Equal("warning prefix-refused-writes", Said(member.Member));
            end();
            member.Put("other", "1");
            Assert.Equal("info prefix-refused-writes", Said(member.Member));
        }
    }

    [Fact]
    public void A_member_that_refuses_all_calls_still_says_why()
    {
        using TestMember member = TestMember.Started();
        member.Member.Engine.Healing.Database.IsTrusted = false;
        member.Member.Engine.Healing.Step = new HealingStep(HealingState.NeedsOperator, "run this");
        var status = ServiceMethods.Of(member.Member).OfType<UnaryMethod<StatusRequest, StatusResponse>>().Single();
        Assert.Equal(StatusCode.Unavailable, member.Refused(() => status.Handler(new StatusRequest(), member.Call)).Code);
        Assert.Equal("critical healing-needs-operator", Said(member.Member));
    }

    private static void Limit(TestMember member, PrefixQuota quota) =>
        member.Run(member.Member.CallAsync(Routes.QuotaSet, new PrefixQuota(quota) { Prefix = ByteString.CopyFromUtf8("/$(private)/") }, member.Call));

    private static ValueTask<MemberReport> Ask(Member member, TestCall call, bool withDetails = false) =>
        ServiceMethods.Of(member).OfType<UnaryMethod<ReportRequest, MemberReport>>().Single().Handler(new ReportRequest { WithDetails = withDetails }, call);

    private static string Said(Member member)
    {
        using TestCall call = new();
        Task<MemberReport> answer = Ask(member, call).AsTask();
        Assert.True(answer.IsCompleted, "the report waits for something");
        return string.Join(", ", answer.Result.Findings.Select(static finding => $"{finding.Level} {finding.Code}"));
    }

    private static void Run(TestCluster cluster, int seconds)
    {
        for (TimeSpan passed = default; passed.TotalSeconds < seconds; passed += MemberFindings.Interval)
        {
            cluster.RunFor(MemberFindings.Interval);
            foreach (ClusterMemberUnderTest member in cluster.Running)
                member.Running.Findings.Tick();
        }
    }
}
