using Tenet.Foundation;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Server.Apply;
using Tenet.Server.Consensus;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.Server.Tasks;
using Tenet.Server.Services;
using Tenet.State.Members;
using Tenet.State.Mvcc;
using ClusterMember = Tenet.State.Members.ClusterMember;

namespace Tenet.Server.Peers;

/// <summary>Handles the messages and requests of peers.</summary>
public sealed class PeerService : IPeerService
{
    private readonly LocalMember _member;
    private readonly MemberData _data;
    private readonly MemberRequests _requests;
    private readonly PeerInbox _inbox;
    private readonly LeaseService _leases;
    private readonly ClusterService _cluster;
    private readonly ReconfigurationChecks _checks;

    internal PeerService(LocalMember member, MemberData data, MemberRequests requests, PeerInbox inbox, LeaseService leases, ClusterService cluster)
    {
        _member = member;
        _data = data;
        _requests = requests;
        _inbox = inbox;
        _leases = leases;
        _cluster = cluster;
        _checks = new ReconfigurationChecks(member, data.Members);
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
        await _requests.Reads.WaitAsync(cancellation);
        return _data.Members.Current.Downgrade.Enabled;
    }

    /// <inheritdoc/>
    public PeerHash HashKv(long revision)
    {
        HashKvResult hash = _data.Store.HashKv(revision).OrThrow();
        return new PeerHash(hash.Hash, hash.CompactRevision, _data.Store.CurrentRevision, hash.Revision);
    }

    /// <inheritdoc/>
    public async ValueTask<PeerHash> HashKvAsync(long revision, CancellationToken cancellation)
    {
        try
        {
            return await _requests.LongReads.RunAsync(LongReads.Everything, () => HashKv(revision), cancellation);
        }
        catch (CorruptionException damage) when (_checks.CanBeReplaced)
        {
            _member.ReportDamage(damage);
            throw;
        }
    }

    /// <inheritdoc/>
    public async ValueTask<long> RenewLeaseAsync(long id, CancellationToken cancellation) =>
        await _leases.RenewHereAsync(new(id), cancellation) ?? throw EtcdErrors.NotLeader.ToException();

    /// <inheritdoc/>
    public ValueTask<LeaseTimeToLiveResponse?> GetLeaseAsync(LeaseTimeToLiveRequest request, CancellationToken cancellation) =>
        _leases.LookUpHereAsync(request, cancellation);

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<ClusterMember>> PromoteAsync(ulong id, string? token, CancellationToken cancellation) =>
        _cluster.PromoteAsync(new(id), token, null, cancellation);

    /// <inheritdoc/>
    public ValueTask<PeerReplacement> ReplaceAsync(LostMember lost, CancellationToken cancellation) => _cluster.ReplaceAsync(lost, cancellation);
}
