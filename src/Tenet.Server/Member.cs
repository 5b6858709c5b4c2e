using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Raft;
using Tenet.Server.Apply;
using Tenet.Server.Findings;
using Tenet.Server.Gate;
using Tenet.Server.Healing;
using Tenet.Server.Loops;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.Server.Pki;
using Tenet.Server.Planning;
using Tenet.Server.Requests;
using Tenet.Server.Services;
using Tenet.Server.Services.Elections;
using Tenet.Server.Services.Locks;
using Tenet.Server.Services.Recipes;
using Tenet.Server.Tasks;
using Tenet.Server.Threads;
using Tenet.State.Members;

namespace Tenet.Server;

/// <summary>
/// One member of a cluster: its loops, its state, its services. Nothing is acknowledged before its log entry is synced and applied.
/// A failed sync, a failed apply or a broken invariant stops the member with one clear line, never the process.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Member : IAsyncDisposable
{
    private readonly MemberEngine _engine;
    private readonly MemberThreads? _threads;
    private readonly Lock _stopLock = new();
    private Task? _stop;

    private Member(MemberEngine engine, bool withThreads)
    {
        _engine = engine;
        (LocalMember local, MemberData data, MemberRequests requests, MemberTasks tasks) = (engine.Local, engine.Data, engine.Requests, engine.Tasks);
        CallAudit? audit = engine.Environment.Audit is { } log ? new(log, requests.Access, data.Store) : null;
        OpenCalls open = new(requests.Access, audit);
        data.Auth.Changed = open.Review;
        Kv = new KvService(local, data, requests, tasks.Compaction);
        Watch = new WatchService(local, engine.State, engine.Environment.Completions, data.Watches, requests, audit);
        Lease = new LeaseService(local, engine.State, engine.LeaderChanges, engine.Environment.Peers, data.Lessor, requests);
        Cluster = new ClusterService(local, engine.State, engine.LeaderChanges, engine.Environment.Peers, engine.Environment.Questions, data, requests, engine.Environment.Audit);
        Maintenance = new MaintenanceService(local, engine.State, engine.Healing, data, requests, tasks.Defragmentation, audit);
        Lock = new LockService(BeginRecipe);
        Election = new ElectionService(BeginRecipe);
        DatabaseDonor donor = new(local, engine.State, engine.Healing, data, engine.Applying);
        ReplacementSponsor sponsor = new(
            local,
            engine.Healing,
            engine.Environment.Peers,
            engine.Environment.Questions,
            engine.Witnesses,
            data,
            requests,
            (type, id, change) => Cluster.ChangeAsync(type, id, change, null).AsTask());
        Peers = new PeerService(local, engine.State, engine.Histories, engine.Healing, data, requests, engine.PeerInbox, Lease, Cluster, donor, sponsor);
        Times = new TimesService(local.Clock, data, requests);
        Events = new EventsService(local, engine.Healing, engine.Events, engine.Environment.Files, engine.Copies, data.Members, requests);
        Gate = new CallGate(local, engine.State, engine.Healing, data.Members, tasks.LeaderWatch, requests, open, audit);
        Usage = new UsageService(local.Log, engine.Usage, requests);
        Space = new SpaceService(local.Options, engine.Usage.Budget, data, requests, engine.Tasks.Growth, new SpaceReporter(local, data, engine.Space));
        Backup = new BackupService(local.Options, local.Clock, requests, tasks.Archive);
        ArchiveRelay archive = new(local, requests, tasks.Archive);
        ArchivedRanges = new ArchivedRangeService(local, data.Store, requests, archive);
        Changes = new ChangesService(local, data, requests, archive);
        RecordChanges records = new(local, engine.Environment, engine.Healing, data.Members, requests);
        Machines = new MachineRoll(local, engine.State, engine.Environment.Peers, data, records);
        Addresses = new MemberAddresses(
            local, engine.State, engine.Environment.Peers, data.Members, requests.Proposals, (type, id, change) => Cluster.ChangeAsync(type, id, change, null).AsTask());
        Revoker = new CertificateRevoker(local, engine.Environment, data, requests, records, Machines);
        Pki = new PkiService(local.Clock, data.Auth, records, Machines, Revoker);
        Auth = new AuthService(local, engine.Environment.Completions, engine.Environment.Scheduler, engine.Environment.Secrets, requests, Revoker);
        Quotas = new QuotaService(local, data.Store, requests, records);
        Probes = new Probes(local, engine.State, engine.Healing, data.Members, requests.Reads, () => tasks.LeaderWatch.IsLeaderless);
        Findings = new MemberFindings(local, FindingRules.Of(engine));
        Reports = new StatusService(local, Findings, data.Members, requests, Maintenance, Backup, Events);
        Planner = engine.Environment.Plan is null ? null : NewPlanner();
        _threads = withThreads ? new MemberThreads(engine) : null;
    }

    /// <summary>The KV service.</summary>
    public KvService Kv { get; }

    /// <summary>The Watch service.</summary>
    public WatchService Watch { get; }

    /// <summary>The Lease service.</summary>
    public LeaseService Lease { get; }

    /// <summary>The Cluster service.</summary>
    public ClusterService Cluster { get; }

    /// <summary>The Auth service.</summary>
    public AuthService Auth { get; }

    /// <summary>The Maintenance service.</summary>
    public MaintenanceService Maintenance { get; }

    /// <summary>The Lock service.</summary>
    public LockService Lock { get; }

    /// <summary>The Election service.</summary>
    public ElectionService Election { get; }

    /// <summary>Times of revisions.</summary>
    internal TimesService Times { get; }

    /// <summary>Elections and healing.</summary>
    internal EventsService Events { get; }

    /// <summary>What the member does for its peers.</summary>
    public PeerService Peers { get; }

    /// <summary>
    /// Completes when the member has stopped itself, with one line that says why: a failed sync, a failed apply, a broken invariant.
    /// Never completes otherwise.
    /// </summary>
    public Task<string> Failure => _engine.Failure;

    /// <summary>Completes when the member has published itself to its cluster and may serve clients.</summary>
    public Task Ready => Planner?.Ready ?? _engine.Ready;

    /// <summary>
    /// Whether <see cref="Failure"/> is a step of the member's healing, which goes on when it is started again.
    /// </summary>
    public bool HealsOnNextStart => _engine.HealsOnNextStart;

    /// <summary>The loops, for a caller that runs them itself (see <see cref="OpenAsync(MemberOptions, MemberEnvironment)"/>).</summary>
    public IReadOnlyList<ITurn> Turns => _engine.Turns;

    /// <summary>What the member knows of itself now.</summary>
    public MemberStatus Status
    {
        get
        {
            (LocalMember local, MemberData data) = (_engine.Local, _engine.Data);
            return new MemberStatus
            {
                MemberId = local.MemberId,
                ClusterId = _engine.Local.ClusterId,
                Leader = _engine.State.Lead,
                Term = _engine.State.Term,
                CommittedIndex = _engine.State.CommittedIndex,
                AppliedIndex = _engine.State.AppliedIndex,
                IsLearner = data.Members.Current.Find(local.MemberId) is { IsLearner: true },
                ClusterVersion = data.Members.Current.ClusterVersion?.ToString(3),
                StorageVersion = data.StorageVersion.Detect()?.ToString(3),
                Alarms = [.. data.Alarms.All.Select(static alarm => alarm.Type)],
            };
        }
    }

    /// <summary>The members of the cluster, as this member knows them.</summary>
    public IReadOnlyList<ClusterMember> Members => _engine.Data.Members.Current.Members;

    /// <summary>True if callers must authenticate.</summary>
    public bool AuthenticationIsOn => _engine.Requests.Access.IsOn;

    /// <summary>Gets Raft's status; on the leader, with the progress of the other members.</summary>
    public Task<RaftStatus> RaftStatusAsync(CancellationToken cancellation) => _engine.Requests.Leadership.RaftStatusAsync(cancellation);

    internal CallGate Gate { get; }

    internal UsageService Usage { get; }

    internal SpaceService Space { get; }

    internal BackupService Backup { get; }

    internal ArchivedRangeService ArchivedRanges { get; }

    internal ChangesService Changes { get; }

    internal PkiService Pki { get; }

    internal CertificateRevoker Revoker { get; }

    internal QuotaService Quotas { get; }

    internal MemberFindings Findings { get; }

    internal StatusService Reports { get; }

    internal MachineRoll Machines { get; }

    internal MemberAddresses Addresses { get; }

    /// <summary>The age of the newest state that a standby is known to have; 0 for any other member.</summary>
    internal double StandbyLagSeconds => Engine.Tasks.Standby?.LagSeconds ?? 0;

    /// <summary>Null if the member has no plan.</summary>
    internal PlanKeeper? Planner { get; }

    internal MemberEngine Engine => _engine;

    internal Probes Probes { get; }

    /// <summary>Null while the member is alive. One that stops to heal is started again by its host.</summary>
    internal string? ReasonToRestart => _threads?.Pulse.Problem ?? (_engine.State.Stopping && !HealsOnNextStart ? EtcdErrors.Stopped.Message : null);

    /// <summary>
    /// Recovers the member from its disk, or asks the cluster that it is to join, without starting a thread: the caller runs
    /// <see cref="Turns"/>, one at a time. Completes at once unless other members have to be asked.
    /// </summary>
    /// <exception cref="MemberStartException">The data directory or the options do not allow a start.</exception>
    /// <exception cref="Foundation.CorruptionException">A file is damaged; the message names it and the place.</exception>
    public static Task<Member> OpenAsync(MemberOptions options, MemberEnvironment environment) => OpenAsync(options, environment, withThreads: false);

    /// <summary>
    /// As <see cref="OpenAsync(MemberOptions, MemberEnvironment)"/>, with threads of its own. Returns before an election; see
    /// <see cref="Ready"/>.
    /// </summary>
    /// <exception cref="MemberStartException">The data directory, the options or the cluster do not allow a start.</exception>
    /// <exception cref="Foundation.CorruptionException">A file is damaged; the message names it and the place.</exception>
    public static async Task<Member> StartAsync(MemberOptions options, MemberEnvironment environment)
    {
        environment = environment with { Parallel = environment.Parallel ?? PoolRunner.Instance, Pool = environment.Scheduler.Post };
        Member member = await OpenAsync(options, environment, withThreads: true);
        member._threads!.Start();
        member.Findings.Start();
        return member;
    }

    private static async Task<Member> OpenAsync(MemberOptions options, MemberEnvironment environment, bool withThreads)
    {
        Member member = new(await MemberEngine.OpenAsync(options, environment), withThreads);
        await member.ConnectPeersAsync();
        _ = member.Planner?.RunAsync(member._engine.Ready);
        return member;
    }

    /// <summary>Overload for programs that use the former name of the environment type.</summary>
    [Obsolete("Use MemberEnvironment.")]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static Task<Member> OpenAsync(MemberOptions options, MemberSeams seams) => OpenAsync(options, (MemberEnvironment)seams);

    /// <summary>Overload for programs that use the former name of the environment type.</summary>
    [Obsolete("Use MemberEnvironment.")]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static Task<Member> StartAsync(MemberOptions options, MemberSeams seams) => StartAsync(options, (MemberEnvironment)seams);

    /// <summary>
    /// Returns null if the member is well, and otherwise the reason. A serializable probe is for liveness: it fails only if a restart would help. A
    /// linearizable one is for readiness: it needs a quorum, and work that moves. Bounded by the request timeout.
    /// </summary>
    public ValueTask<string?> ProbeReadAsync(bool serializable, CancellationToken cancellation) => serializable ? new(ReasonToRestart) : Probes.ServesAsync(cancellation);

    /// <summary>
    /// Transfers leadership if this member is the leader and another one can take over. Completes when the transfer has succeeded or failed, within the
    /// request timeout. A caller that runs the turns must keep running them meanwhile.
    /// </summary>
    public Task HandOverAsync() => _engine.Requests.Leadership.LeaveAsync();

    /// <summary>
    /// Refuses new requests, ends the loops, commits the backend, closes the log. With threads of its own, the member hands leadership over
    /// before; a caller that runs the turns does so itself, with <see cref="HandOverAsync"/>. Later calls wait for the first.
    /// </summary>
    public Task StopAsync() => StopAsync(handOver: true);

    /// <summary>Like <see cref="StopAsync()"/>, but can skip the leadership transfer, which is useless if no peer is reachable any more.</summary>
    public Task StopAsync(bool handOver)
    {
        lock (_stopLock)
            return _stop ??= StopOnceAsync(handOver);
    }

    /// <summary>
    /// For a caller that runs the turns itself and has seen one throw: the member stops with that failure, as it does with threads of its
    /// own. No turn may be run afterwards.
    /// </summary>
    public void Fail(Exception failure)
    {
        _engine.BeginFail(failure);
        _engine.EndFail(failure);
    }

    /// <summary>The member will stop soon, so it should not be made the leader.</summary>
    internal void AnnounceStop() => _engine.State.IsLeaving = true;

    private PlanKeeper NewPlanner()
    {
        (LocalMember local, MemberEnvironment environment, MemberRequests requests) = (_engine.Local, _engine.Environment, _engine.Requests);
        MembershipKeeper membership = new(local, _engine.State, environment.Questions, _engine.Data.Members, requests.Leadership, Cluster);
        return new PlanKeeper(local, environment, _engine.State, _engine.Healing, _engine.Data, membership, new UserKeeper(local, requests, Auth, environment.Secrets), Probes);
    }

    private RecipeCall BeginRecipe(CallContext call) => new(_engine.Local, _engine.Environment.Completions, Kv, Lease, Watch, call);

    private async Task StopOnceAsync(bool handOver)
    {
        if (_threads is not null && handOver && !_engine.State.Stopping)
            await HandOverAsync();
        if (!_engine.BeginStop())
            return;
        _engine.Environment.Peers.Stop();
        _threads?.Stop();
        _engine.EndStop(hasThreads: _threads is not null);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync() => await StopAsync();

    /// <summary>
    /// Starts answering peers' requests about this member's data, before its loops run. Members that start together query each other, so answering
    /// first prevents a deadlock.
    /// </summary>
    private async Task ConnectPeersAsync()
    {
        IPeerTransport peers = _engine.Environment.Peers;
        peers.Start(Peers);
        if (_engine.Remotes.Count > 0)
            peers.AddRemotes(_engine.Remotes);
        if (_engine.Data.Members.Current is { Members.Count: > 0 } members)
            peers.Update(members);
        try
        {
            await new OnlyVoterCheck(_engine.Local, _engine.Environment, _engine.State, _engine.Healing, _engine.Witnesses, _engine.Data).ListenAsync();
            if (_engine.IsRestart)
            {
                await new StartComparison(_engine.Local, _engine.State, _engine.Healing, _engine.Environment.Questions, _engine.Witnesses, _engine.Votes, _engine.Data).RunAsync();
                _engine.Votes.MeetVoters();
            }

            _engine.Healing.IsStarting = false;
        }
        catch
        {
            peers.Stop();
            _engine.Abandon();
            throw;
        }
    }
}
