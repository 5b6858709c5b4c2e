using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Server.Apply;
using Tenet.Server.Errors;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.Server.Requests;
using Tenet.Server.Tasks;
using Tenet.State.Apply;
using Tenet.State.Members;
using ClusterMember = Tenet.State.Members.ClusterMember;
using ListedMember = Tenet.Protocol.Etcdserverpb.Member;

namespace Tenet.Server.Services;

/// <summary>etcdserverpb.Cluster (docs/spec/api.md, 2.5; docs/spec/consensus.md, 6.5): lists and changes the members.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ClusterService
{
    private readonly LocalMember _member;
    private readonly EngineState _state;
    private readonly LeaderChanges _leaderChanges;
    private readonly IPeerTransport _peers;
    private readonly PeerQuestions _questions;
    private readonly MemberStore _members;
    private readonly MemberRequests _requests;
    private readonly ReconfigurationChecks _checks;
    private readonly RemovalTrial _removal;
    private readonly FeatureHooks _hooks;

    internal ClusterService(
        LocalMember member, EngineState state, LeaderChanges leaderChanges, IPeerTransport peers, PeerQuestions questions, MemberData data, MemberRequests requests, FeatureHooks hooks)
    {
        _member = member;
        _state = state;
        _leaderChanges = leaderChanges;
        _peers = peers;
        _questions = questions;
        _members = data.Members;
        _requests = requests;
        _checks = new ReconfigurationChecks(member, peers, _members);
        _removal = new RemovalTrial(member, peers, _members, requests.Proposals);
        _hooks = hooks;
    }

    /// <summary>Adds a member, which may start afterwards: as a learner, or with a vote at once.</summary>
    public async ValueTask<MemberAddResponse> MemberAdd(MemberAddRequest request, CallContext context)
    {
        string[] urls = Admission.CheckPeerUrls(request.PeerURLs).OrThrow();
        await _requests.Access.RequireAsync(Routes.MemberAdd.Right, context);
        ClusterMember member = NewMember(urls, request.IsLearner);
        _checks.RequireAddable(member);
        IReadOnlyList<ClusterMember> members = await AddAsync(member, context);
        return new MemberAddResponse { Header = _requests.Headers.WithoutRevision(), Member = Listed(member), Members = { members.Select(Listed) } };
    }

    internal ClusterMember NewMember(string[] peerUrls, bool isLearner) =>
        new(MemberIdentity.MemberId(peerUrls, "", _member.Clock.GetUtcNow().ToUnixTimeSeconds()), peerUrls, isLearner, "", []);

    internal ValueTask<IReadOnlyList<ClusterMember>> AddAsync(ClusterMember member, CallContext? context)
    {
        if (member.IsLearner)
            RequireLearnerLimitShared();
        return ChangeAsync(member.IsLearner ? ConfChangeType.AddLearnerNode : ConfChangeType.AddNode, new(member.Id), MemberJson.Write(member), context);
    }

    /// <summary>Removes a member for good: its id never comes back.</summary>
    public ValueTask<MemberRemoveResponse> MemberRemove(MemberRemoveRequest request, CallContext context) =>
        _requests.Access.CallAsync(Routes.MemberRemove, MemberRemoveAsync, request, context);

    internal async ValueTask<MemberRemoveResponse> MemberRemoveAsync(MemberRemoveRequest request, CallContext context)
    {
        _checks.RequireRemovable(new(request.ID));
        await _removal.RequireQuorumWithoutAsync(new(request.ID), context.Cancellation);

        // As the leader, this member would answer before the last voter has stored the commit, without which that one cannot lead.
        if (request.ID == _member.MemberId && _state.IsLeader && _members.Current.Voters.Count == 2)
            await _requests.Leadership.LeaveAsync();
        IReadOnlyList<ClusterMember> members = await ChangeAsync(ConfChangeType.RemoveNode, new(request.ID), default, context);
        return new MemberRemoveResponse { Header = _requests.Headers.WithoutRevision(), Members = { members.Select(Listed) } };
    }

    /// <summary>Replaces a member's peer URLs.</summary>
    public ValueTask<MemberUpdateResponse> MemberUpdate(MemberUpdateRequest request, CallContext context) =>
        _requests.Access.CallAsync(Routes.MemberUpdate, MemberUpdateAsync, request, context);

    internal async ValueTask<MemberUpdateResponse> MemberUpdateAsync(MemberUpdateRequest request, CallContext context)
    {
        string[] urls = Admission.CheckPeerUrls(request.PeerURLs).OrThrow();

        // etcd up to 3.5.30 and 3.6.11 copies all of the member's fields from the context, so the context must keep the learner flag.
        bool isLearner = _members.Current.Find(request.ID) is { IsLearner: true };
        byte[] change = MemberJson.Write(new ClusterMember(request.ID, urls, isLearner, "", []));
        IReadOnlyList<ClusterMember> members = await ChangeAsync(ConfChangeType.UpdateNode, new(request.ID), change, context);
        return new MemberUpdateResponse { Header = _requests.Headers.WithoutRevision(), Members = { members.Select(Listed) } };
    }

    /// <summary>Promotes a learner. Only the leader knows whether it has caught up, so the leader decides.</summary>
    public ValueTask<MemberPromoteResponse> MemberPromote(MemberPromoteRequest request, CallContext context) =>
        _requests.Access.CallAsync(Routes.MemberPromote, MemberPromoteAsync, request, context);

    internal async ValueTask<MemberPromoteResponse> MemberPromoteAsync(MemberPromoteRequest request, CallContext context)
    {
        string? token = Authorization.TokenOf(context);
        IReadOnlyList<ClusterMember> members = await PromoteAsync(new(request.ID), token, context, context.Cancellation);
        return new MemberPromoteResponse { Header = _requests.Headers.WithoutRevision(), Members = { members.Select(Listed) } };
    }

    /// <summary>Lists the members by ascending id. The read is linearizable if the caller asks for that.</summary>
    public ValueTask<MemberListResponse> MemberList(MemberListRequest request, CallContext context) =>
        _requests.Access.CallAsync(Routes.MemberList, MemberListAsync, request, context);

    internal async ValueTask<MemberListResponse> MemberListAsync(MemberListRequest request, CallContext context)
    {
        if (request.Linearizable)
            await _requests.Reads.WaitAsync(context.Cancellation);
        return new MemberListResponse { Header = _requests.Headers.WithoutRevision(), Members = { _members.Current.Members.Select(Listed) } };
    }

    /// <summary>Promotes a learner, here or by forwarding to the leader.</summary>
    /// <param name="id">The learner.</param>
    /// <param name="token">The caller's auth token, if any.</param>
    /// <param name="context">The caller's call; null if another member asks.</param>
    /// <param name="cancellation">Fires when the caller no longer waits.</param>
    /// <returns>The members afterwards.</returns>
    internal async ValueTask<IReadOnlyList<ClusterMember>> PromoteAsync(MemberId id, string? token, CallContext? context, CancellationToken cancellation)
    {
        if (context is null)
            await _requests.Access.RequireAsync(Routes.MemberPromote.Right, token, account: null, cancellation);

        // Only a token can be passed on. The leader would refuse each try of a user that a certificate names.
        bool canForward = token is not null || !_requests.Access.IsOn;

        // Repeating is safe: a member that has a vote never becomes a learner again, so at most one try changes something.
        LeaderCall<IReadOnlyList<ClusterMember>> call = new(_member, _state, _leaderChanges, _peers, _requests.Leadership)
        {
            Here = deadline => PromoteUnlessStandbyAsync(id, context, deadline),
            There = (peer, url, deadline) => canForward ? peer.PromoteAsync(url, id, token, deadline) : throw MemberErrors.PromoteAtLeader.ToException(),
            FailureLine = "failed to promote a member at the leader",
            IsFinal = IsFinal,
        };
        try
        {
            return await call.RunAsync(cancellation);
        }
        catch (RefusalException refusal) when (call.HasOpenTry && refusal.Error != EtcdErrors.Timeout && refusal.Error != EtcdErrors.Stopped)
        {
            // This refusal would say that nothing has happened, but an earlier try may have promoted the member.
            throw EtcdErrors.TimeoutDueToLeaderFail.ToException();
        }
    }

    internal static ListedMember Listed(ClusterMember member) => new()
    {
        ID = member.Id,
        Name = member.Name,
        PeerURLs = { member.PeerUrls },
        ClientURLs = { member.ClientUrls },
        IsLearner = member.IsLearner,
    };

    private async ValueTask<IReadOnlyList<ClusterMember>?> PromoteUnlessStandbyAsync(MemberId id, CallContext? context, CancellationToken cancellation)
    {
        if (_state.IsLeader && _members.Current.Find(id) is { IsLearner: true } learner && _peers.ConnectedSince(id) is not null)
        {
            (PeerStanding? standing, _) = await _questions.FirstAsync(
                learner.PeerUrls, _member.Options.ElectionTimeout, static (client, url, token) => client.GetStandingAsync(url, null, token), null, cancellation);
            if (standing is { IsStandby: true })
                throw MemberErrors.IsStandby.ToException();
        }

        return await PromoteHereAsync(id, context, cancellation);
    }

    /// <returns>The members afterwards; null if this member does not lead.</returns>
    internal async ValueTask<IReadOnlyList<ClusterMember>?> PromoteHereAsync(MemberId id, CallContext? context, CancellationToken cancellation)
    {
        (await _requests.Applied.WaitCommittedAsync(cancellation)).ThrowIfRefused();
        RaftStatus status = await _requests.Leadership.RaftStatusAsync(cancellation);
        if (status.Progress.Count == 0)
            return null;
        try
        {
            _checks.RequirePromotable(id, status);
            IReadOnlyList<ClusterMember> members = await ChangeAsync(ConfChangeType.AddNode, id, MemberJson.WritePromotion(id), context);
            _member.Metrics.Promotions.Increment();
            return members;
        }
        catch (RefusalException refusal)
        {
            _member.Metrics.PromotionsFailed.With(refusal.Error.Message).Increment();
            throw;
        }
    }

    /// <summary>
    /// Members before 3.6 refuse a second learner when they apply it, whatever this member's limit is, and would from then on disagree about
    /// who is in the cluster. A member that has never been connected does not count: usually it is the first learner, not started yet.
    /// </summary>
    private void RequireLearnerLimitShared()
    {
        ClusterView cluster = _members.Current;
        if (_member.Options.MaxLearners <= 1 || cluster.Learners.Count == 0 || cluster.ClusterVersion >= ClusterVersions.CountsLearnersByOption)
            return;
        foreach (ClusterMember other in cluster.Members)
        {
            if (_peers.VersionOf(other.Id) is not { } version || version >= ClusterVersions.CountsLearnersByOption)
                continue;
            throw MemberErrors.OneLearnerOnly(other.HexId, version.ToString()).ToException();
        }
    }

    /// <summary>Whether asking again would give the same answer.</summary>
    private static bool IsFinal(EtcdError error) =>
        error == EtcdErrors.LearnerNotReady || error == EtcdErrors.MemberNotFound || error == EtcdErrors.MemberNotLearner || error == MemberErrors.PromoteAtLeader
        || error == MemberErrors.IsStandby;

    /// <summary>Replicates a change and waits until Raft has applied it, so that the caller's next change is not refused because of this one.</summary>
    internal async ValueTask<IReadOnlyList<ClusterMember>> ChangeAsync(ConfChangeType type, MemberId id, ReadOnlyMemory<byte> change, CallContext? context)
    {
        Admission.CheckReadOnly(_member.Options, request: null).ThrowIfRefused();
        ConfChange proposed = new(null, type, id, change);
        ApplyOutcome result = await (context is null && _hooks.Calls is { } recorder ? SubmitRecordedAsync(proposed, recorder) : _requests.Proposals.SubmitChangeAsync(proposed, context));
        if (result.Error is { } refusal)
            throw refusal.ToException();
        _member.Log.Info(
            "applied a configuration change through raft",
            _member.IdField,
            new LogField("raft-conf-change", "ConfChange" + type),
            new LogField("raft-conf-change-node-id", id));
        return _members.Current.Members;
    }

    /// <summary>The gate records only the calls of clients. A blocked audit log holds nothing back here, because a cluster must be able to heal.</summary>
    private async ValueTask<ApplyOutcome> SubmitRecordedAsync(ConfChange change, ICallRecorder recorder)
    {
        ClusterMember? before = _members.Current.Find(change.NodeId);
        EtcdError? failure = EtcdErrors.RequestCanceled;
        try
        {
            ApplyOutcome result = await _requests.Proposals.SubmitChangeAsync(change, null);
            failure = result.Error;
            return result;
        }
        catch (RefusalException refusal)
        {
            failure = refusal.Error;
            throw;
        }
        finally
        {
            recorder.RecordChange(change, before, _members.Current.Find(change.NodeId), failure);
        }
    }
}
