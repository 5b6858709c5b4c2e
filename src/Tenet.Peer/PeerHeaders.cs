using System.Net.Http.Headers;
using Tenet.Foundation.Text;
using Tenet.Server;
using Tenet.Server.Peers;

namespace Tenet.Peer;

/// <summary>The headers by which members identify themselves (docs/spec/consensus.md, 4.1), with etcd's spelling.</summary>
internal static class PeerHeaders
{
    public const string ClusterId = "X-Etcd-Cluster-Id";
    public const string From = "X-Server-From";
    public const string ServerVersion = "X-Server-Version";
    public const string ConfirmsRenewals = "X-Tenet-Confirms-Renewals";
    public const string TakesBoundProposals = "X-Tenet-Bound-Proposals";
    public const string MinClusterVersion = "X-Min-Cluster-Version";
    public const string To = "X-Raft-To";
    public const string PeerUrls = "X-Peerurls";

    /// <summary>Only Tenet sends it (docs/spec/histories.md).</summary>
    public const string History = "X-Tenet-History";

    /// <summary>The provisional cluster version, which a new cluster may have. Members of 3.5 refuse any other value.</summary>
    public const string OldestCluster = "3.0.0";

    /// <summary>Adds the headers of this member.</summary>
    public static void Introduce(HttpRequestHeaders headers, IPeerService local)
    {
        headers.TryAddWithoutValidation(ClusterId, HexId.Text(local.ClusterId));
        headers.TryAddWithoutValidation(MinClusterVersion, OldestCluster);
        headers.TryAddWithoutValidation(PeerUrls, string.Join(',', local.AdvertisedUrls));
        headers.TryAddWithoutValidation(From, HexId.Text(local.MemberId));
        headers.TryAddWithoutValidation(ServerVersion, MemberOptions.ServerVersion);
        if (HistoryOf(local) is { } history)
            headers.TryAddWithoutValidation(History, history);
    }

    /// <summary>The value of <see cref="History"/>; null if the member has none.</summary>
    public static string? HistoryOf(IPeerService local) => local.History is { Last.Term: > 0 } history ? history.ToString() : null;

    /// <summary>Gets the value of a response header; null if it is missing.</summary>
    public static string? Find(HttpResponseMessage response, string name) =>
        response.Headers.TryGetValues(name, out IEnumerable<string>? values) ? values.FirstOrDefault() : null;
}
