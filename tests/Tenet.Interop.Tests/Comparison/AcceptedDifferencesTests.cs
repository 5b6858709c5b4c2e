using Tenet.Interop.Tests.Clusters;
using Tenet.Interop.Tests.Ends;
using Tenet.Interop.Tests.Gateway;
using Tenet.Interop.Tests.Proxy;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Interop.Tests.Comparison;

/// <summary>A row in a table of accepted differences accepts that difference, and no wrong answer beside it.</summary>
public sealed class AcceptedDifferencesTests
{
    private const string Voter = """{"members":[{"ID":"ADDED","peerURLs":["http://127.0.0.1:33802"]}]}""" + "\n0 ";
    private const string Learner = """{"members":[{"ID":"ADDED","peerURLs":["http://127.0.0.1:33802"],"isLearner":true}]}""" + "\n0 ";
    private const string Empty = "{}\n0 ";

    [InteropTheory]
    [InlineData("Cluster/MemberList", Voter, Learner, true)]
    [InlineData("Cluster/MemberList", Learner, Voter, false)]
    [InlineData("Cluster/MemberList", Voter, Empty, false)]
    [InlineData("Cluster/MemberUpdate", Voter, Empty, false)]
    [InlineData("Maintenance/Status", "7 etcdserver: permission denied", Empty, false)]
    [InlineData("Auth/AuthStatus", "7 etcdserver: permission denied", Empty, false)]
    [InlineData("Maintenance/Downgrade", "9 etcdserver: no inflight downgrade job", "10 ", false)]
    [InlineData("KV/Range", Empty, "3 etcdserver: invalid sort option", false)]
    public void Of_calls(string method, string etcd, string tenet, bool isAccepted) =>
        Assert.Equal(isAccepted, AcceptedDifferences.Reason(Binaries.OldEtcd, new Exchange("", method, static _ => [new RangeRequest()]), etcd, tenet) is not null);

    [Theory]
    [InlineData("/v3/maintenance/downgrade", 400, "wrong downgrade target version format", 200, "{}")]
    [InlineData("/v3/kv/range", 200, "{}", 400, "etcdserver: invalid sort option")]
    [InlineData("/v3/cluster/member/update", 200, "{}", 400, "given member URLs are invalid")]
    [InlineData("/v3/auth/status", 400, "etcdserver: user name is empty", 200, "{}")]
    [InlineData("/v3/maintenance/hash", 500, "\"auth: permission denied\"", 503, "\"etcdserver: no leader\"")]
    public void Of_the_gateway(string path, int etcdStatus, string etcd, int tenetStatus, string tenet) => Assert.DoesNotContain(
        AcceptedDifference.All,
        row => row.Covers(new GatewayRequest(path, "{}"), new GatewayAnswer(etcdStatus, "", etcd, null), new GatewayAnswer(tenetStatus, "", tenet, null)));

    [Theory]
    [InlineData(4, 9, 7, true)]
    [InlineData(5, 9, 7, false)]
    [InlineData(4, 8, 7, false)]
    [InlineData(4, 9, 6, false)]
    public void Of_the_headers_of_a_watch(int created, int header, int change, bool isAccepted)
    {
        Assert.Equal(isAccepted, WatchHeaders.AreOnlyDifference(start: 5, Stream(9, 9, 7), Stream(created, header, change)));

        static string Stream(int created, int header, int change) => $$$"""
            {"header":{"revision":"{{{created}}}"},"created":true}
            {"header":{"revision":"{{{header}}}"},"events":[{"kv":{"modRevision":"{{{change}}}"}}]}
            """;
    }

    [Theory]
    [InlineData("13 the snapshot is damaged")]
    [InlineData(OpenCall.GoesOn)]
    public void Of_the_end_of_a_snapshot(string tenet) => Assert.Null(AcceptedEnds.Reason("orderly stop: Maintenance/Snapshot", "0 ", tenet));

    [Fact]
    public void Of_the_proxy() =>
        Assert.Null(ProxyDifferences.Reason(new Exchange("", "KV/Put", static _ => [new PutRequest()]), "8 trying to send message larger than max (2 vs. 1)"));
}
