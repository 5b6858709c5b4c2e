using Tenet.Foundation;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Membershippb;
using Tenet.Raft;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.Server.Requests;
using Tenet.State.Members;

namespace Tenet.Server.Features.Pki;

/// <summary>Lets the member list follow machines that have moved (docs/spec/verdict.md).</summary>
internal sealed class MemberAddresses(
    LocalMember member, IEngineView state, IPeerTransport peers, MemberStore members, Proposals proposals, Func<ConfChangeType, MemberId, byte[], Task> change)
{
    /// <summary>A learner never campaigns, so it goes on naming a leader that is lost.</summary>
    public bool HasLeader => members.Current.Find(member.MemberId) is { IsLearner: true } ? peers.ConnectedSince(state.Lead.Value) is not null : state.Lead.Value != 0;

    public bool IsAlone => members.Current.Members.Count <= 1;

    /// <summary>Since when the member of this name has been connected; null if it is not.</summary>
    public long? ConnectedSince(string name) => Named(name) is { } listed ? peers.ConnectedSince(listed.Id) : null;

    /// <summary>Dials a member where its machine has answered. The list needs a quorum to change, and a quorum may need that member.</summary>
    public void Redirect(string name, string url)
    {
        if (Named(name) is { } listed)
            peers.Redirect(listed.Id, url);
    }

    /// <summary>Puts this member's own peer URLs into the list. It proposes that itself, so the leader may be of any version.</summary>
    /// <returns>The URL that the list had; null if the list was right.</returns>
    /// <exception cref="RefusalException">The change is refused.</exception>
    /// <exception cref="IOException">Another member is listed at the address.</exception>
    public async Task<string?> FollowAsync()
    {
        ClusterView view = members.Current;
        if (view.Find(member.MemberId) is not { } own || IsHere(own))
            return null;
        IReadOnlyList<string> urls = member.Options.AdvertisePeerUrls;
        if (view.Members.FirstOrDefault(IsHere) is not { } holder)
        {
            await UpdateAsync(own, urls);
            return own.PeerUrls[0];
        }

        // No two members may have one URL. Machines that have swapped addresses would wait for each other, so each first gives its old one up.
        string unused = $"https://{new Uri(urls[0]).Host}:{view.Members.Count(listed => listed.Id <= own.Id)}";
        if (!own.PeerUrls.Contains(unused))
            await UpdateAsync(own, [unused]);
        throw new IOException($"the member {holder.Name} is listed at {urls[0]}. Run 'tenet init --host' on it too, or 'tenetctl member remove {holder.HexId}' if it is gone");
    }

    /// <summary>A clone may have published its own client URLs before it was found.</summary>
    /// <exception cref="RefusalException">The change is refused.</exception>
    public async Task RepublishAsync()
    {
        IReadOnlyList<string> urls = member.Options.AdvertiseClientUrls;
        if (members.Current.Find(member.MemberId) is not { } own || !own.ClientUrls.Except(urls).Any())
            return;
        ClusterMemberAttrSetRequest request = new() { MemberID = own.Id, MemberAttributes = new Attributes { Name = member.Options.Name, ClientUrls = { urls } } };
        (await proposals.SubmitAsync(new InternalRaftRequest { ClusterMemberAttrSet = request })).Error.ThrowIfRefused();
    }

    private bool IsHere(ClusterMember listed) => listed.PeerUrls.Intersect(member.Options.AdvertisePeerUrls).Any();

    private ClusterMember? Named(string name) => members.Current.Members.Where(listed => listed.Name == name).ToArray() is [var only] ? only : null;

    private Task UpdateAsync(ClusterMember own, IReadOnlyList<string> urls) =>
        change(ConfChangeType.UpdateNode, member.MemberId, MemberJson.Write(new ClusterMember(own.Id, [.. urls.Order(StringComparer.Ordinal)], own.IsLearner, "", [])));
}
