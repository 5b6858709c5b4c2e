using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Text;
using Tenet.Server.Telemetry;

namespace Tenet.Server.Messages;

/// <summary>
/// What parts in every layer need: the member's identity and options, its clock, and where it reports. It leads to no state, disk or peer: a part that
/// needs one of those names it in its constructor.
/// </summary>
internal sealed class LocalMember(
    MemberOptions options, TimeProvider clock, ILog log, MemberMetrics metrics, MemberId memberId, ulong clusterId, CancellationToken stoppingToken)
{
    public MemberOptions Options => options;

    public TimeProvider Clock => clock;

    public ILog Log => log;

    public MemberMetrics Metrics => metrics;

    public MemberId MemberId => memberId;

    public ulong ClusterId => clusterId;

    /// <summary>Fires when the member begins to stop.</summary>
    public CancellationToken StoppingToken => stoppingToken;

    /// <summary>The member in a log line.</summary>
    public LogField IdField { get; } = new("local-member-id", memberId);

    /// <summary>Its cluster in a log line.</summary>
    public LogField ClusterField { get; } = new("cluster-id", HexId.Text(clusterId));

    /// <summary>The member's monotonic time.</summary>
    public TimeSpan Now => Clock.GetElapsedTime(0);
}
