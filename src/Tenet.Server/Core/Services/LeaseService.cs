using Google.Protobuf;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.Server.Requests;
using Tenet.State.Auth;
using Tenet.State.Leases;

namespace Tenet.Server.Services;

/// <summary>etcdserverpb.Lease (docs/spec/api.md, 2.4). Only the leader tracks expiry, so it handles renewals and time-to-live queries.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class LeaseService
{
    /// <summary>About the memory of a lease, and of a key, in a response.</summary>
    private const int LeaseBytes = 80;

    private const int KeyBytes = 256;

    private readonly LocalMember _member;
    private readonly EngineState _state;
    private readonly LeaderChanges _leaderChanges;
    private readonly IPeerTransport _peers;
    private readonly Lessor _lessor;
    private readonly MemberRequests _requests;
    private readonly LeaderConfirmation _confirmation;

    internal LeaseService(LocalMember member, EngineState state, LeaderChanges leaderChanges, IPeerTransport peers, Lessor lessor, MemberRequests requests)
    {
        _member = member;
        _state = state;
        _leaderChanges = leaderChanges;
        _peers = peers;
        _lessor = lessor;
        _requests = requests;
        _confirmation = new LeaderConfirmation(member, state, requests.Reads);
    }

    private TimeSpan LeaseNow => _state.LeaseTime.Read(_member.Clock);

    /// <summary>Makes a lease.</summary>
    public async ValueTask<LeaseGrantResponse> LeaseGrant(LeaseGrantRequest request, CallContext context)
    {
        (await _requests.Admission.CheckAsync(request)).ThrowIfRefused();
        if (request.ID == 0)
            request.ID = _requests.Ids.NextLeaseId();
        await _requests.Access.RequireAsync(Routes.LeaseGrant.Right, context);
        var response = (LeaseGrantResponse)await _requests.ReplicateAsync("LeaseGrant", new InternalRaftRequest { LeaseGrant = request }, context);
        response.Header = _requests.Headers.Fill(response.Header);
        return response;
    }

    /// <summary>Ends a lease and deletes the keys on it.</summary>
    public async ValueTask<LeaseRevokeResponse> LeaseRevoke(LeaseRevokeRequest request, CallContext context)
    {
        await _requests.Access.RequireAsync(Routes.LeaseRevoke.Right, context);
        var response = (LeaseRevokeResponse)await _requests.ReplicateAsync("LeaseRevoke", new InternalRaftRequest { LeaseRevoke = request }, context);
        response.Header = _requests.Headers.Fill(response.Header);
        context.Account.Revision = response.Header.Revision;
        return response;
    }

    /// <summary>Renews leases as long as the caller asks; one response for each request, in order.</summary>
    public async Task LeaseKeepAlive(
        IRequestReader<LeaseKeepAliveRequest> requests, IResponseWriter<LeaseKeepAliveResponse> responses, CallContext context)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.Cancellation, _member.StoppingToken);
        try
        {
            while (await requests.ReadAsync(ended.Token) is { } request)
            {
                // Created before the renewal: at this revision the lease existed.
                ResponseHeader header = _requests.Headers.New();
                LeaseId id = new(request.ID);
                long ttl = RenewAtOnce(id) ?? await RenewAsync(id, context, ended.Token);
                await responses.WriteAsync(new LeaseKeepAliveResponse { Header = header, ID = request.ID, TTL = ttl }, ended.Token);
            }
        }
        catch (OperationCanceledException) when (_state.Stopping)
        {
            throw EtcdErrors.Stopped.ToException();
        }
    }

    /// <summary>Gets a lease's time to live; −1 means that there is no such lease.</summary>
    public async ValueTask<LeaseTimeToLiveResponse> LeaseTimeToLive(LeaseTimeToLiveRequest request, CallContext context)
    {
        await _requests.Access.RequireAsync(Routes.LeaseTimeToLive.Right, context);
        AuthIdentity who = request.Keys ? await AllowKeysAsync([request.ID], context) : default;
        // What follows copies the keys, and continues on a long-read thread if they are many.
        if (request.Keys)
            await _requests.Stepped.BuildAsync(_lessor.KeyCountOf(request.ID), KeyBytes, static () => true, context);
        LeaderCall<LeaseTimeToLiveResponse> call = new(_member, _state, _leaderChanges, _peers, _requests.Leadership)
        {
            Here = token => TryLookUpHereAsync(request, token),
            There = (peer, url, token) => LookUpAtAsync(peer, url, request, token),
            FailureLine = "failed to ask the leader for a lease",
        };
        LeaseTimeToLiveResponse response = await call.RunAsync(context.Cancellation);
        _requests.Access.RequireUnchanged(who);
        response.Header = _requests.Headers.New();
        return response;
    }

    /// <summary>All leases, soonest expiry first. The list is linearizable.</summary>
    public async ValueTask<LeaseLeasesResponse> LeaseLeases(LeaseLeasesRequest request, CallContext context)
    {
        await _requests.Reads.WaitAsync(context.Cancellation);
        IReadOnlyList<long> leases = await _requests.Stepped.BuildAsync(_lessor.Count, LeaseBytes, _lessor.Ids, context);
        AuthIdentity who = await AllowKeysAsync(leases, context);
        LeaseLeasesResponse response = new() { Header = _requests.Headers.New() };
        foreach (long id in leases)
            response.Leases.Add(new LeaseStatus { ID = id });
        _requests.Access.RequireUnchanged(who);
        return response;
    }

    /// <summary>Gets a lease's time to live from the local lessor; null if there is no such lease.</summary>
    /// <exception cref="RefusalException">This member's lessor is not primary, or committed entries are not applied in time.</exception>
    internal async ValueTask<LeaseTimeToLiveResponse?> LookUpHereAsync(LeaseTimeToLiveRequest request, CancellationToken cancellation)
    {
        LeaseTimeToLiveResponse response = await TryLookUpHereAsync(request, cancellation) ?? throw EtcdErrors.LeaderChanged.ToException();

        // The TTL of an expired lease can be -1 too, but only an unknown lease has no granted TTL.
        return response is { TTL: -1, GrantedTTL: 0 } ? null : response;
    }

    /// <summary>Renews a lease in the local lessor.</summary>
    /// <returns>The granted time to live in seconds, 0 if there is no such lease; null if the leader has to be asked again.</returns>
    internal async ValueTask<long?> RenewHereAsync(LeaseId id, CancellationToken cancellation)
    {
        // Only the answer needs a majority. The lease must not expire while that is asked.
        if (!_confirmation.LeadsNow())
            _lessor.Renew(id, LeaseNow);
        if (!await _confirmation.LeadsAsync(cancellation))
            return null;
        bool waited = !_member.Options.FastLeaseKeepAlive;
        if (waited)
            (await _requests.Applied.WaitCommittedAsync(cancellation)).ThrowIfRefused();
        while (true)
        {
            RenewOutcome outcome = _lessor.Renew(id, LeaseNow);
            switch (outcome.Status)
            {
                case RenewStatus.Renewed when outcome.CheckpointMustBeCleared && !_member.Options.ReadOnly:
                    // The entry that clears a checkpoint must follow it in the log.
                    if (_state.IsProposingCheckpoints)
                        return null;

                    // The lease is renewed again afterwards: a successor may have committed the entry, and counts from the checkpoint.
                    await _requests.ReplicateAsync("LeaseCheckpoint", ClearedCheckpoint(id), null);
                    cancellation.ThrowIfCancellationRequested();
                    break;
                case RenewStatus.Renewed:
                    _member.Metrics.LeaseRenewed.Increment();
                    return outcome.TtlSeconds;
                case RenewStatus.NotPrimary:
                    return null;
                case RenewStatus.Expired:
                    await outcome.Gone!.WaitAsync(cancellation);
                    break;
                case RenewStatus.NotFound when waited:
                    return 0;
                default:
                    // It may be in an entry that is committed and not yet applied.
                    (await _requests.Applied.WaitCommittedAsync(cancellation)).ThrowIfRefused();
                    waited = true;
                    break;
            }
        }
    }

    /// <summary>Checks that the caller may read the keys of the leases.</summary>
    private async ValueTask<AuthIdentity> AllowKeysAsync(IReadOnlyList<long> leases, CallContext context)
    {
        if (!_requests.Access.IsOn)
            return default;
        AuthIdentity who = await _requests.Access.IdentifyAsync(context);
        _requests.Access.Check(Right.User, who).ThrowIfRefused();
        Access access = _requests.Access.For(who);
        foreach (long lease in leases)
        {
            if (access.CheckReadOfLease(lease) is { } refusal)
                throw refusal.ToException();
        }

        return who;
    }

    /// <summary>Checks that the caller may write the keys of the lease, because a renewal keeps them alive.</summary>
    private async ValueTask AllowRenewalAsync(LeaseId lease, CallContext context)
    {
        if (!_requests.Access.IsOn)
            return;
        AuthIdentity who = await _requests.Access.IdentifyAsync(context);
        _requests.Access.Check(Right.User, who).ThrowIfRefused();
        _requests.Access.For(who).CheckWriteOfLease(lease).ThrowIfRefused();
    }

    private static LeaseTimeToLiveResponse Unknown(long id) => new() { ID = id, TTL = -1 };

    /// <summary>Renews a lease without waiting, which needs neither timers nor tasks and is possible for nearly all renewals.</summary>
    /// <returns>The granted time to live in seconds; null if that is not possible, or there is no such lease.</returns>
    private long? RenewAtOnce(LeaseId id)
    {
        bool ready = _confirmation.LeadsNow() && !_requests.Access.IsOn && !_state.Stopping
            && (_member.Options.FastLeaseKeepAlive || _state.AppliedIndex >= _state.CommittedIndex);
        if (!ready || _lessor.Renew(id, LeaseNow) is not { Status: RenewStatus.Renewed, CheckpointMustBeCleared: false } renewed)
            return null;
        _member.Metrics.LeaseRenewed.Increment();
        return renewed.TtlSeconds;
    }

    /// <summary>Renews a lease at the leader, which may be this member and may change meanwhile.</summary>
    /// <returns>The granted time to live in seconds, 0 if there is no such lease.</returns>
    private async ValueTask<long> RenewAsync(LeaseId id, CallContext context, CancellationToken cancellation)
    {
        await AllowRenewalAsync(id, context);
        LeaderCall<LeaseKeepAliveResponse> call = new(_member, _state, _leaderChanges, _peers, _requests.Leadership)
        {
            Here = async token => await RenewHereAsync(id, token) is { } seconds ? new LeaseKeepAliveResponse { TTL = seconds } : null,
            There = (peer, url, token) => RenewAtAsync(peer, url, id, token),
            FailureLine = "failed to renew a lease at the leader",
        };
        return (await call.RunAsync(cancellation)).TTL;
    }

    /// <returns>Null if this member's lessor is not primary.</returns>
    private async ValueTask<LeaseTimeToLiveResponse?> TryLookUpHereAsync(LeaseTimeToLiveRequest request, CancellationToken cancellation)
    {
        if (!await _confirmation.LeadsAsync(cancellation))
            return null;
        (await _requests.Applied.WaitCommittedAsync(cancellation)).ThrowIfRefused();

        // Until its lessor is primary, a new leader may lack a lease that its predecessor granted.
        if (!_lessor.IsPrimary)
            return null;
        if (_lessor.TimeToLive(request.ID, request.Keys, LeaseNow) is not { } lease)
            return Unknown(request.ID);
        if (!lease.Counted)
            return null;
        LeaseTimeToLiveResponse response = new() { ID = request.ID, TTL = lease.RemainingSeconds, GrantedTTL = lease.GrantedSeconds };
        foreach (ReadOnlyMemory<byte> key in lease.Keys)
            response.Keys.Add(ByteString.CopyFrom(key.Span));
        return response;
    }

    private static async Task<LeaseKeepAliveResponse> RenewAtAsync(IPeerClient peer, string url, LeaseId id, CancellationToken cancellation)
    {
        try
        {
            return new LeaseKeepAliveResponse { TTL = await peer.RenewLeaseAsync(url, id, cancellation) };
        }
        catch (RefusalException refusal) when (refusal.Error == EtcdErrors.LeaseNotFound)
        {
            return new LeaseKeepAliveResponse { TTL = 0 };
        }
    }

    private static async Task<LeaseTimeToLiveResponse> LookUpAtAsync(IPeerClient peer, string url, LeaseTimeToLiveRequest request, CancellationToken cancellation)
    {
        try
        {
            return await peer.GetLeaseAsync(url, request, cancellation);
        }
        catch (RefusalException refusal) when (refusal.Error == EtcdErrors.LeaseNotFound)
        {
            return Unknown(request.ID);
        }
    }

    private static InternalRaftRequest ClearedCheckpoint(LeaseId id) =>
        new() { LeaseCheckpoint = new LeaseCheckpointRequest { Checkpoints = { new LeaseCheckpoint { ID = id } } } };
}
