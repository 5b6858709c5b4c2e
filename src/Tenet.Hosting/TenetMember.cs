using System.Net.Sockets;
using Tenet.Client;
using Tenet.Foundation.Guests;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Metrics;
using Tenet.Server;
using Tenet.Transport.InProcess;

namespace Tenet.Hosting;

/// <summary>
/// A running member with its listeners, in any process. A process can run several. If a member fails, it reports that through <see
/// cref="Failure"/> and never ends the process. If its data is damaged and other members have a copy, it heals and restarts by itself
/// (<see cref="MemberOptions.SelfHeal"/>).
/// </summary>
public sealed class TenetMember : IAsyncDisposable
{
    /// <summary>The port of the member on its in-process network.</summary>
    internal const int InProcessPort = 2379;

    private readonly MemberSupervisor _supervisor;

    private TenetMember(MemberSupervisor supervisor) => _supervisor = supervisor;

    /// <summary>The member itself, for calls without a connection. It is another object after the member has healed.</summary>
    public Member Member => _supervisor.Current.Member;

    /// <summary>
    /// The member's metrics, as in <c>/metrics</c>. The .NET meter named Tenet, tagged with the member's name, has the same ones.
    /// </summary>
    public MetricRegistry Metrics => _supervisor.Current.Metrics;

    /// <summary>The bound client URLs, with the actual port if 0 was configured; then those for HTTP only and for metrics.</summary>
    public IReadOnlyList<string> Urls => _supervisor.Current.Urls;

    /// <summary>The bound peer URLs, with the actual port if 0 was configured.</summary>
    public IReadOnlyList<string> PeerUrls => _supervisor.Current.PeerUrls;

    /// <summary>
    /// Completes with the reason when the member has stopped for good because of a failure; otherwise it never completes. A failed member of a <see
    /// cref="Testing.TenetTestCluster"/> is no longer connected to the others, as if its process had ended.
    /// </summary>
    public Task<string> Failure => _supervisor.Failure;

    /// <inheritdoc cref="MemberSupervisor.WasRemoved"/>
    internal bool WasRemoved => _supervisor.WasRemoved;

    /// <summary>
    /// Starts a member: recovers its data, waits until it can serve, and accepts connections. If its data is damaged and other members have a copy
    /// (<see cref="MemberOptions.SelfHeal"/>), it waits until it has healed.
    /// </summary>
    /// <exception cref="MemberStartException">The options or the data directory do not allow a start.</exception>
    /// <exception cref="Foundation.CorruptionException">A file is damaged; the message names the file and the position.</exception>
    /// <exception cref="IOException">A listen address is in use, or the disk failed.</exception>
    public static async Task<TenetMember> StartAsync(TenetOptions options, ILog? log = null, CancellationToken cancellation = default)
    {
        MemberSupervisor supervisor = new(options, GuardedLog.Around(log ?? NoLog.Instance));
        await CallerContext.LeaveAsync(() => supervisor.StartAsync(cancellation)).ConfigureAwait(false);
        return new TenetMember(supervisor);
    }

    /// <summary>
    /// Opens an in-process connection to the member, without a socket or TLS, for gRPC or HTTP/1.1. It works whatever addresses are
    /// configured.
    /// </summary>
    /// <exception cref="IOException">The member has stopped, or restarts to heal.</exception>
    public Stream Connect()
    {
        InProcessHost host = _supervisor.Current.Host;
        try
        {
            return host.Connect(host.Address.ToString(), InProcessPort);
        }
        catch (SocketException refused)
        {
            throw new IOException(refused.Message, refused);
        }
    }

    /// <summary>Creates an in-process client of this member. The caller disposes it.</summary>
    /// <param name="configure">Changes the client's options, for example user or timeout.</param>
    public TenetClient CreateClient(Action<TenetClientOptions>? configure = null) =>
        InProcessClient.Create([TenetOptions.ClientUrl(_supervisor.Current.Host.Address)], (_, _) => new(Connect()), configure);

    /// <summary>Runs the checks of <c>/livez</c>. Returns one line for each failed check, or null if all pass. A member that heals is alive.</summary>
    public ValueTask<string?> CheckLiveAsync(CancellationToken cancellation = default) =>
        _supervisor.IsRestarting ? default : CallerContext.CheckAsync(() => _supervisor.Current.Pages.CheckLiveAsync(cancellation));

    /// <summary>
    /// Runs the checks of <c>/readyz</c>. Returns one line for each failed check, or null if the member can serve requests.
    /// </summary>
    public ValueTask<string?> CheckReadyAsync(CancellationToken cancellation = default) =>
        _supervisor.IsRestarting ? new("the member heals") : CallerContext.CheckAsync(() => _supervisor.Current.Pages.CheckReadyAsync(cancellation));

    /// <summary>Closes the listeners, then stops the member. Further calls wait for the first one.</summary>
    public Task StopAsync() => _supervisor.StopAsync(cutOff: false);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => new(StopAsync());

    /// <summary>What <c>/livez</c> says, without the thread pool.</summary>
    internal bool IsAlive => _supervisor.Current.Member.ReasonToRestart is null;

    /// <summary>Releases the resources of a member that was killed.</summary>
    internal Task DisposeKilledAsync() => _supervisor.StopAsync(cutOff: true);
}
