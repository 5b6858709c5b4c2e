using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Text;
using Tenet.Protocol.Accounting;
using Tenet.Server.Telemetry;

namespace Tenet.Server.Messages;

/// <summary>The context that all parts of a member share: its identity, options, environment and status.</summary>
/// <param name="options">Its options.</param>
/// <param name="environment">Disk, clock, log and peers.</param>
/// <param name="metrics">Where measurements go.</param>
/// <param name="memberId">This member.</param>
/// <param name="clusterId">Its cluster.</param>
/// <param name="stoppingToken">Fires when the member begins to stop.</param>
internal sealed class LocalMember(
    MemberOptions options, MemberEnvironment environment, MemberMetrics metrics, MemberId memberId, ulong clusterId, CancellationToken stoppingToken)
{
    public MemberOptions Options => options;

    public MemberEnvironment Environment => environment;

    public MemberMetrics Metrics => metrics;

    public MemberId MemberId => memberId;

    public ulong ClusterId => clusterId;

    public CancellationToken StoppingToken => stoppingToken;

    /// <summary>The member in a log line.</summary>
    public LogField IdField { get; } = new("local-member-id", memberId);

    /// <summary>Its cluster in a log line.</summary>
    public LogField ClusterField { get; } = new("cluster-id", HexId.Text(clusterId));

    /// <summary>What the loops publish.</summary>
    public EngineState State { get; } = new();

    public LeaderChanges LeaderChanges { get; } = new(environment);

    public RecentEvents Events { get; } = new(environment.Clock);

    public ILog Log { get; } = environment.Log;

    public TimeProvider Clock { get; } = environment.Clock;

    /// <summary>What is wrong with the member's data, and what the loops may do meanwhile.</summary>
    public HealingStatus Healing { get; } = new(options, environment);

    public MemoryPlan Memory { get; } = MemoryPlan.Of(options, environment);

    /// <summary>Who uses the member, and the memory that clients hold.</summary>
    public UsageLedger Usage { get; } = new(
        MemoryPlan.Of(options, environment).BudgetBeside(0), options.WarningUnaryRequestDuration, environment.Log, scheduler: environment.Scheduler);

    /// <summary>The member's monotonic time.</summary>
    public TimeSpan Now => Clock.GetElapsedTime(0);
}
