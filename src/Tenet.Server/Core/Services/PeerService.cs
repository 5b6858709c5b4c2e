using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Raft;
using Tenet.Server.Apply;
using Tenet.Server.Consensus;
using Tenet.Server.Errors;
using Tenet.Server.Healing;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.Server.Services;
using Tenet.Server.Tasks;
using Tenet.State.Members;
using Tenet.State.Mvcc;
using ClusterMember = Tenet.State.Members.ClusterMember;

namespace Tenet.Server.Peers;

/// <summary>Handles the messages and requests of peers.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PeerService : IPeerService
{
    private readonly LocalMember _member;
    private readonly EngineState _state;
    private readonly PeerHistories _histories;
    private readonly HealingStatus _healing;
    private readonly MemberData _data;
    private readonly MemberRequests _requests;
    private readonly PeerInbox _inbox;
    private readonly LeaseService _leases;
    private readonly ClusterService _cluster;
    private readonly OwnStanding _standing;
    private readonly FeatureHooks _hooks;

    internal PeerService(
        LocalMember member,
        EngineState state,
        PeerHistories histories,
        HealingStatus healing,
        MemberData data,
        MemberRequests requests,
        PeerInbox inbox,
        LeaseService leases,
        ClusterService cluster,
        OwnStanding standing,
        FeatureHooks hooks)
    {
        _member = member;
        _state = state;
        _histories = histories;
        _healing = healing;
        _data = data;
        _requests = requests;
        _inbox = inbox;
        _leases = leases;
        _cluster = cluster;
        _standing = standing;
        _hooks = hooks;
    }

    /// <inheritdoc/>
    public ulong MemberId => _member.MemberId;

    /// <inheritdoc/>
    public ulong ClusterId => _member.ClusterId;

    /// <inheritdoc/>
    public ClusterView Members => _data.Members.Current;

    /// <inheritdoc/>
    public IReadOnlyList<string> AdvertisedUrls => _member.Options.AdvertisePeerUrls;

    string IPeerService.AnnouncedVersion => ClusterVersions.Announced(Members, _member.Options.ClusterVersion).ToString(3);

    /// <inheritdoc/>
    public string? StorageVersion => _data.StorageVersion.Detect()?.ToString(3);

    /// <inheritdoc/>
    public string? Receive(Message message) => _inbox.Receive(message);

    /// <inheritdoc/>
    public IncomingSnapshot Receive(InstallSnapshot message) => _inbox.Receive(message);

    /// <inheritdoc/>
    public void ReportUnreachable(ulong memberId) => _inbox.ReportUnreachable(new(memberId));

    /// <inheritdoc/>
    public void ReportGone(ulong memberId) => _inbox.ReportGone(new(memberId));

    /// <inheritdoc/>
    public void ReportSnapshot(ulong memberId, bool delivered) => _inbox.ReportSnapshot(new(memberId), delivered);

    /// <inheritdoc/>
    public void ReportRemoved() => _inbox.ReportRemoved();

    /// <inheritdoc/>
    public async ValueTask<bool> IsDowngradeEnabledAsync(CancellationToken cancellation)
    {
        RequireServing();
        await _requests.Reads.WaitAsync(cancellation);
        return _data.Members.Current.Downgrade.Enabled;
    }

    /// <inheritdoc/>
    public PeerHash HashKv(long revision)
    {
        RequireServing();

        // The hash would vouch for a database that cannot be read.
        if (_healing.Database.Damage is not null)
            throw MemberErrors.Damaged.ToException();
        HashKvResult hash = _data.Store.HashFromMemory(revision).OrThrow();
        return new PeerHash(hash.Hash, hash.CompactRevision, _data.Store.CurrentRevision, hash.Revision);
    }

    /// <inheritdoc/>
    public ValueTask<PeerHash> HashKvAsync(long revision, CancellationToken cancellation) =>
        _requests.WholeReads.RunAsync(() => HashKv(revision), account: null, cancellation);

    /// <inheritdoc/>
    public async ValueTask<long> RenewLeaseAsync(long id, CancellationToken cancellation)
    {
        RequireServing();
        return await _leases.RenewHereAsync(new(id), cancellation) ?? throw EtcdErrors.NotLeader.ToException();
    }

    /// <inheritdoc/>
    public async ValueTask<LeaseTimeToLiveResponse?> GetLeaseAsync(LeaseTimeToLiveRequest request, CancellationToken cancellation)
    {
        RequireServing();
        return await _leases.LookUpHereAsync(request, cancellation);
    }

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyList<ClusterMember>> PromoteAsync(ulong id, string? token, CancellationToken cancellation)
    {
        RequireServing();
        return await _cluster.PromoteAsync(new(id), token, null, cancellation);
    }

    /// <inheritdoc/>
    public async ValueTask<PeerReplacement> ReplaceAsync(LostMember lost, CancellationToken cancellation)
    {
        RequireServing();
        return await Require(_hooks.ReplaceAsync)(lost, cancellation);
    }

    History IPeerService.History => _state.History.UpTo(_state.Position.Committed);

    bool IPeerService.Admit(ulong memberId, History history)
    {
        // The only voter must find out at once why a stranger calls.
        if (Members.Find(memberId) is null)
            _healing.Wake();
        return _histories.Admit(memberId, history);
    }

    bool IPeerService.IsFork(ulong memberId) => _state.Forks.Contains(memberId);

    PeerStanding IPeerService.Standing(HealingPeer? asker) => _standing.For(asker);

    void IPeerService.SendDatabase(ulong memberId, ulong index) => Require(_hooks.SendDatabase)(memberId, index);

    async Task<PeerPastResponse> IPeerService.GetPastAsync(PeerPastRequest request, CancellationToken cancellation)
    {
        RequireServing();
        PeerPastResponse response = await Require(_hooks.TellPastAsync)(request, cancellation);
        (response.ClusterId, response.History) = (ClusterId, ((IPeerService)this).History.ToString());
        return response;
    }

    private static T Require<T>(T? hook) => hook ?? throw EtcdErrors.NotCapable.ToException();

    /// <summary>A member without a sound database knows no leases and no users, so its "not found" and "permitted" would be wrong.</summary>
    private void RequireServing()
    {
        if (!_healing.Serves)
            throw _healing.Refusal.ToException();
    }
}
