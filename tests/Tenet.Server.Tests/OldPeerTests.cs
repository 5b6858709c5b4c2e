using Tenet.Foundation.Files.Simulation;
using Tenet.Server.Peers;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests;

/// <summary>A member beside an etcd that its entries would end (docs/spec/consensus.md, 7.6). The stories in tests/old-etcd have the real one.</summary>
public sealed class OldPeerTests
{
    private const string OtherUrl = "http://127.0.0.1:22380";

    private static readonly Version Old = new(3, 4, 23);

    private readonly FakePeers _peers = new();
    private readonly SimFileSystem _disk = new();

    [Fact]
    public void A_founder_refuses_before_it_makes_a_log_or_a_database()
    {
        _peers.VersionsAt[OtherUrl] = new PeerVersions(Old, null);

        AssertRefuses(Open);

        Assert.False(_disk.FileExists("/data/member/snap/db") || _disk.DirectoryExists("/data/member/wal"));
    }

    [Fact]
    public void A_member_that_meets_it_later_stops_and_refuses_its_next_start()
    {
        TestMember member = Open();
        member.RunFor(TimeSpan.FromSeconds(1));
        _peers.SeenVersions[member.Member.Peers.Members.Members.Single(static each => each.PeerUrls[0] == OtherUrl).Id] = Old;
        _peers.VersionsAt[OtherUrl] = new PeerVersions(Old, null);

        AssertRefuses(() =>
        {
            member.RunFor(TimeSpan.FromSeconds(5));
            return member;
        });
        member.Dispose();
        AssertRefuses(Open);
    }

    private static void AssertRefuses(Func<TestMember> start) =>
        Assert.StartsWith($"the member at {OtherUrl} runs etcd 3.4.23. Tenet cannot share", Assert.Throws<MemberStartException>(start).Message, StringComparison.Ordinal);

    private TestMember Open() => new(
        _disk,
        static options => options with { SelfHeal = false, InitialCluster = [.. options.InitialCluster, new InitialMember("n2", [OtherUrl])] },
        replace: environment => environment with { Peers = _peers });
}
