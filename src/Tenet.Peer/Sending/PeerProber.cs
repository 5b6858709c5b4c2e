using System.Net;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Metrics;
using Tenet.Foundation.Net;
using Tenet.Server.Peers;

namespace Tenet.Peer.Sending;

/// <summary>
/// Probes a peer every few seconds, and measures the round-trip time and the difference of the clocks (docs/spec/consensus.md, 4.7).
/// </summary>
internal sealed class PeerProber : IAsyncDisposable
{
    private const int AnswerBytesMax = 4 * 1024;

    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan ReportIntervalUnhealthy = TimeSpan.FromSeconds(5);

    private readonly PeerContext _context;
    private readonly PeerLink _link;
    private readonly Histogram _roundTrips;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _running;
    private TimeSpan _smoothed;
    private volatile StrongBox<ClockOffset>? _clock;
    private long _reportAt;

    public PeerProber(PeerContext context, PeerLink link)
    {
        _context = context;
        _link = link;
        _roundTrips = context.Metrics.RoundTripTime.With(link.HexId);
        _reportAt = context.Clock.GetTimestamp() + context.Clock.TimestampsOf(ReportIntervalUnhealthy);
        _running = Task.Run(RunAsync);
    }

    /// <summary>The peer's clock at the last probe; null if that has failed.</summary>
    public ClockOffset? Clock => _clock?.Value;

    /// <summary>Stops probing.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running;
        _stopping.Dispose();
    }

    private async Task RunAsync()
    {
        // The next probe comes before the peer closes the idle connection.
        TimeSpan idleMax = _context.Options.ReadTimeout;
        TimeSpan interval = idleMax > TimeSpan.FromSeconds(2) ? idleMax - TimeSpan.FromSeconds(1) : idleMax / 2;
        try
        {
            while (true)
            {
                string? problem = await ProbeAsync(interval);
                if (problem is not null)
                    _clock = null;
                Report(problem);
                await Task.Delay(interval, _context.Clock, _stopping.Token);
            }
        }
        catch (OperationCanceledException)
        {
            // Stopped.
        }
    }

    /// <summary>Null if the peer is healthy; otherwise the problem.</summary>
    private async Task<string?> ProbeAsync(TimeSpan timeout)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
        end.CancelAfter(timeout);
        string url = _link.Urls.Pick();
        try
        {
            DateTimeOffset askedAt = _context.Clock.GetUtcNow();
            long startedAt = _context.Clock.GetTimestamp();
            using HttpRequestMessage request = new(HttpMethod.Get, url + "/raft/probing");
            using HttpResponseMessage response = await _context.Requests.SendAsync(request, end.Token);
            if (response.StatusCode != HttpStatusCode.OK)
                return $"unexpected http status {(int)response.StatusCode}";
            byte[] body = await PeerAnswer.BytesAsync(response, AnswerBytesMax, end.Token);
            TimeSpan elapsed = _context.Clock.GetElapsedTime(startedAt);
            using JsonDocument answer = JsonDocument.Parse(body);
            if (!answer.RootElement.GetProperty("OK").GetBoolean())
                return "the peer says that it is not well";
            Measure(elapsed, ClockOffset.Of(askedAt, answer.RootElement.GetProperty("Now").GetDateTimeOffset(), _context.Clock.GetUtcNow()));
            return null;
        }
        catch (Exception failure) when (failure is not OperationCanceledException || !_stopping.IsCancellationRequested)
        {
            return FailedCall.Describe(failure, url);
        }
    }

    private void Measure(TimeSpan roundTrip, ClockOffset clock)
    {
        _roundTrips.Observe(roundTrip.TotalSeconds);
        _smoothed = _smoothed == TimeSpan.Zero ? roundTrip : _smoothed * 0.875 + roundTrip * 0.125;
        _clock = new(clock);
    }

    private void Report(string? problem)
    {
        long now = _context.Clock.GetTimestamp();
        if (now < _reportAt)
            return;
        _reportAt = now + _context.Clock.TimestampsOf(problem is null ? ReportInterval : ReportIntervalUnhealthy);
        if (problem is not null)
        {
            _context.Log.Warn(
                "prober detected unhealthy status", new("remote-peer-id", _link.HexId), new("rtt", _smoothed), new("error", problem));
        }

        if (Clock is { } clock && clock.IsFarFrom(default))
        {
            _context.Log.Warn(
                "prober found high clock drift", new("remote-peer-id", _link.HexId), new("clock-drift", -clock.Middle), new("rtt", _smoothed));
        }
    }
}
