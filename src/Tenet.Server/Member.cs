using Tenet.Protocol.Errors;
using Tenet.Raft;
using Tenet.Server.Apply;
using Tenet.Server.Features.Pki;
using Tenet.Server.Features.Planning;
using Tenet.Server.Findings;
using Tenet.Server.Gate;
using Tenet.Server.Loops;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.Server.Requests;
using Tenet.Server.Services;
using Tenet.Server.Services.Elections;
using Tenet.Server.Services.Locks;
using Tenet.Server.Startup;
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

    private Member(MemberCore core, MemberFeatures features, bool withThreads)
    {
        (Core, Features, _engine) = (core, features, core.Engine);
        _threads = withThreads ? new MemberThreads(_engine) : null;
    }

    /// <summary>The KV service.</summary>
    public KvService Kv => Core.Kv;

    /// <summary>The Watch service.</summary>
    public WatchService Watch => Core.Watch;

    /// <summary>The Lease service.</summary>
    public LeaseService Lease => Core.Lease;

    /// <summary>The Cluster service.</summary>
    public ClusterService Cluster => Core.Cluster;

    /// <summary>The Auth service.</summary>
    public AuthService Auth => Core.Auth;

    /// <summary>The Maintenance service.</summary>
    public MaintenanceService Maintenance => Core.Maintenance;

    /// <summary>The Lock service.</summary>
    public LockService Lock => Core.Lock;

    /// <summary>The Election service.</summary>
    public ElectionService Election => Core.Election;

    /// <summary>What the member does for its peers.</summary>
    public PeerService Peers => Core.Peers;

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

    internal MemberCore Core { get; }

    internal MemberFeatures Features { get; }

    /// <inheritdoc cref="MemberEngine.WasRemoved"/>
    internal bool WasRemoved => _engine.WasRemoved;

    internal CallGate Gate => Core.Gate;

    internal CertificateRevoker Revoker => Features.Pki!.Revoker;

    internal MemberFindings Findings => Core.Findings;

    internal StatusService Reports => Core.Reports;

    internal MachineRoll Machines => Features.Pki!.Machines;

    internal MemberAddresses Addresses => Features.Pki!.Addresses;

    /// <summary>The age of the newest state that a standby is known to have; 0 for any other member.</summary>
    internal double StandbyLagSeconds => Features.Standby?.LagSeconds ?? 0;

    /// <summary>Null if the member has no plan.</summary>
    internal PlanKeeper? Planner => Features.Planner;

    internal MemberEngine Engine => _engine;

    internal Probes Probes => Core.Probes;

    /// <summary>Null while the member is alive. One that stops to heal is started again by its host.</summary>
    internal string? ReasonToRestart => _threads?.Pulse.Problem ?? (_engine.State.Stopping && !HealsOnNextStart ? EtcdErrors.Stopped.Message : null);

    /// <summary>
    /// Recovers the member from its disk, or asks the cluster that it is to join, without starting a thread: the caller runs
    /// <see cref="Turns"/>, one at a time. Completes at once unless other members have to be asked.
    /// </summary>
    /// <exception cref="MemberStartException">The data directory or the options do not allow a start.</exception>
    /// <exception cref="Foundation.CorruptionException">A file is damaged; the message names it and the place.</exception>
    public static Task<Member> OpenAsync(MemberOptions options, MemberEnvironment environment) => OpenAsync(options, environment, new MemberFeatures(), withThreads: false);

    /// <summary>
    /// As <see cref="OpenAsync(MemberOptions, MemberEnvironment)"/>, with threads of its own. Returns before an election; see
    /// <see cref="Ready"/>.
    /// </summary>
    /// <exception cref="MemberStartException">The data directory, the options or the cluster do not allow a start.</exception>
    /// <exception cref="Foundation.CorruptionException">A file is damaged; the message names it and the place.</exception>
    public static Task<Member> StartAsync(MemberOptions options, MemberEnvironment environment) => StartAsync(options, environment, new MemberFeatures());

    internal static async Task<Member> StartAsync(MemberOptions options, MemberEnvironment environment, MemberFeatures features)
    {
        environment = environment with { Parallel = environment.Parallel ?? PoolRunner.Instance, Pool = environment.Scheduler.Post, OptionalFiles = new(hasThread: true) };
        Member member = await OpenAsync(options, environment, features, withThreads: true);
        member._threads!.Start();
        member.Findings.Start();
        return member;
    }

    /// <summary>Callers get every outcome but a running member as an exception.</summary>
    internal static async Task<Member> OpenAsync(MemberOptions options, MemberEnvironment environment, MemberFeatures features, bool withThreads)
    {
        features.Prepare(options, environment);
        return await MemberStart.RunAsync(options, environment, features.AddTo) switch
        {
            StartOutcome.Run run => new Member(run.Core, features, withThreads),
            StartOutcome.Restart restart => throw new MemberStartException(restart.Reason, restart.Cause) { HealsOnNextStart = true },
            StartOutcome.Refuse refuse => throw new MemberStartException(refuse.Reason, refuse.Cause),
            StartOutcome.Fail fail => await Task.FromException<Member>(fail.Damage),
            _ => throw new MemberStartException(MemberRemovedException.Line) { WasRemoved = true },
        };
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
}
