using Microsoft.Extensions.Logging;
using Tenet.Client.Calls;

namespace Tenet.Client.Routing;

/// <summary>An endpoint with its recent failures.</summary>
internal sealed class RoutedEndpoint(Channel channel, ILogger log) : IAsyncDisposable
{
    private const long RestMillisecondsMin = 50;
    private const long RestMillisecondsMax = 2000;
    private const long RestMillisecondsMaxAfterSilence = 10_000;

    /// <summary>
    /// When a server closes connections because of too many pings, all of them end at about the same time. That counts as one event.
    /// </summary>
    private const long MillisecondsBetweenSlowings = 1000;

    private const int NoProbe = 0, Checking = 1, Connecting = 2;

    private readonly Lock _replacing = new();
    private readonly List<Channel> _channels = [channel];
    private volatile Channel _channel = channel;
    private bool _disposed;
    private long _slowedAt = long.MinValue / 2;
    private int _failures;
    private long _restsUntil = long.MinValue;
    private long _silentAfter = long.MinValue;
    private long _probedAt;
    private long _ignoredProbeAt = long.MinValue;
    private ulong _clusterId;
    private int _probe = NoProbe;

    /// <summary>The channel for the next call.</summary>
    public Channel Channel => _channel;

    public TicketSource Tickets { get; } = new();

    /// <summary>The time before which a failed endpoint is not probed, in <see cref="ClockReading.Milliseconds"/>.</summary>
    public long RestsUntil => Volatile.Read(ref _restsUntil);

    /// <summary>True if it has not answered since its last failure.</summary>
    public bool IsFailing => Volatile.Read(ref _failures) > 0;

    /// <summary>The last failure; null if it has answered since.</summary>
    public CallException? LastFailure { get; private set; }

    /// <summary>True if its last failure was the refusal of a learner.</summary>
    public bool IsLearner => LastFailure is { } failure && FailureKinds.IsLearner(failure);

    /// <summary>The cluster ID in its last answer; 0 if none is known.</summary>
    public ulong ClusterId
    {
        get => Volatile.Read(ref _clusterId);
        set
        {
            if (ClusterId is not 0 and var former && former != value)
                FormerClusterId = former;
            Volatile.Write(ref _clusterId, value);
        }
    }

    /// <summary>The ID of the cluster that it has served before that one; 0 for none.</summary>
    public ulong FormerClusterId { get; private set; }

    /// <summary>The ID of a cluster that it has served while other endpoints served the followed one; 0 for none.</summary>
    public ulong StrayClusterId { get; set; }

    /// <summary>True if it was asked for its cluster ID, with or without a result.</summary>
    public bool WasAskedForCluster { get; set; }

    /// <summary>True if it has a connection, and the probe that opened it has ended.</summary>
    public bool IsOpen => _channel.IsConnected && Volatile.Read(ref _probe) != Connecting;

    public bool IsProbed => Volatile.Read(ref _probe) != NoProbe;

    /// <summary>True if it has sent nothing since it left a probe unanswered.</summary>
    public bool IsSilent => _channel.LastHeard == Volatile.Read(ref _silentAfter);

    private long Now => _channel.Time.Milliseconds();

    /// <summary>True if it has no failure, and has sent something since this time.</summary>
    public bool IsSound(long heardSince) => !IsFailing && _channel.LastHeard >= heardSince;

    /// <summary>True if the last probe or the running one has waited this long, and nothing has arrived since. Unlike <see cref="IsSilent"/>, it needs no connection.</summary>
    public bool IgnoresProbes(TimeSpan patience) => _channel.LastHeard < Volatile.Read(ref _ignoredProbeAt) || (IsProbed && HasIgnoredProbe(patience));

    /// <summary>True if a probe runs, and has done so for this long.</summary>
    public bool IsProbedFor(TimeSpan time) => IsProbed && Now - Volatile.Read(ref _probedAt) >= time.TotalMilliseconds;

    public bool TryBeginProbe(bool connects)
    {
        if (IsProbed)
            return false;

        // Written first, so that nobody sees the new probe with the time of the one before.
        Volatile.Write(ref _probedAt, Now);
        return Interlocked.CompareExchange(ref _probe, connects ? Connecting : Checking, NoProbe) == NoProbe;
    }

    public void EndProbe(TimeSpan patience)
    {
        Volatile.Write(ref _ignoredProbeAt, HasIgnoredProbe(patience) ? Volatile.Read(ref _probedAt) : long.MinValue);
        Volatile.Write(ref _probe, NoProbe);
    }

    /// <summary>Records that nothing has arrived after this value of <see cref="Channel.LastHeard"/>.</summary>
    public void RecordSilence(long lastHeard) => Volatile.Write(ref _silentAfter, lastHeard);

    public void Succeeded()
    {
        if (Volatile.Read(ref _failures) == 0 || Interlocked.Exchange(ref _failures, 0) == 0)
            return;
        Volatile.Write(ref _restsUntil, long.MinValue);
        LastFailure = null;
        log.LogInformation("{Endpoint} answers again", Channel.Endpoint);
    }

    /// <summary>Records that the endpoint could not be reached or could not serve. Each failure in a row makes the pause longer.</summary>
    public void Failed(CallException how)
    {
        if (CallStatus.IsTooManyPings(how))
            PingLess();
        Rest(RestMillisecondsMin, RestMillisecondsMax, how);
    }

    /// <summary>Records that a call got no answer. The pause is longer than the caller has waited.</summary>
    public void RecordTimeout(long waitedMilliseconds, CallException how) =>
        Rest(Math.Max(RestMillisecondsMin, 2 * waitedMilliseconds), RestMillisecondsMaxAfterSilence, how);

    public async ValueTask DisposeAsync()
    {
        lock (_replacing)
            _disposed = true;
        foreach (Channel channel in _channels)
            await channel.DisposeAsync().ConfigureAwait(false);
    }

    private bool HasIgnoredProbe(TimeSpan patience)
    {
        long probedAt = Volatile.Read(ref _probedAt);
        return _channel.LastHeard < probedAt && Now - probedAt >= patience.TotalMilliseconds;
    }

    /// <summary>Doubles the time between pings, as gRPC requires of clients (proposal A8). Calls on earlier connections continue.</summary>
    private void PingLess()
    {
        lock (_replacing)
        {
            if (_disposed || Now - _slowedAt < MillisecondsBetweenSlowings || _channel.WithFewerPings() is not { } calmer)
                return;
            _slowedAt = Now;
            _channels.Add(calmer);
            _channel = calmer;
        }

        log.LogWarning("{Endpoint} received too many pings; it is now pinged half as often", Channel.Endpoint);
    }

    private void Rest(long first, long longest, CallException how)
    {
        LastFailure = how;
        int failures = Interlocked.Increment(ref _failures);
        Volatile.Write(ref _restsUntil, Now + Math.Min(first << (Math.Min(failures, 10) - 1), longest));
        if (failures == 1)
            log.LogWarning("{Endpoint} is not used for a while: {Reason}", Channel.Endpoint, how.Message);
    }
}
