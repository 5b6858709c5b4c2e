using Google.Protobuf;
using Tenet.Foundation;
using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Apply;
using Tenet.Server.Findings;
using Tenet.Server.Loops;
using Tenet.Server.Messages;
using Tenet.State.Mvcc;

namespace Tenet.Server.Features.Usage;

/// <summary>
/// Samples the live data every hour, for the warning of docs/operations/space.md. It reads only memory, in short steps. Each step sees the newest revision,
/// so no compaction waits for a whole sample.
/// </summary>
internal sealed class GrowthLoop(LocalMember member, MemberData data, SpaceMeter space) : ITurn, IFindingRules
{
    private readonly long _interval = member.Clock.TimestampsOf(TimeSpan.FromHours(1));
    private readonly long _pause = member.Clock.TimestampsOf(TimeSpan.FromMilliseconds(10));
    private readonly GrowthSeries _series = new();
    private long _sampleAt = member.Clock.GetTimestamp() + member.Clock.TimestampsOf(TimeSpan.FromMinutes(1));
    private long _stepAt;
    private LiveTally _tally = new(data.Backend.PageSize);
    private byte[]? _next;
    private volatile GrowthForecast _forecast = new();

    public string Name => "growth";

    public long WakeAt => Math.Max(_sampleAt, _stepAt);

    /// <summary>As of the last sample. Any thread may read it, and none may change it.</summary>
    public GrowthForecast Forecast => _forecast;

    public IEnumerable<Symptom> Look() => CommonFindings.Growth(Forecast) is { } grows ? [new Symptom(grows)] : [];

    public bool RunTurn()
    {
        long now = member.Clock.GetTimestamp();
        if (now < WakeAt)
            return false;
        _stepAt = now + _pause;
        if (!data.Store.IsIndexSpilled && TryStep() && _next is null)
            Finish(now);
        return true;
    }

    private bool TryStep()
    {
        try
        {
            using PinnedView view = data.Store.Pin(revision: 0);
            LiveScan scan = new(data.Store, view, ByteString.Empty);
            scan.Next = _next ?? scan.Next;
            scan.Step(_tally.Add);
            _next = scan.Next;
            return true;
        }
        catch (ViewRevokedException)
        {
            (_tally, _next) = (new(data.Backend.PageSize), null);
            return false;
        }
    }

    private void Finish(long now)
    {
        // The series has no place for hours in which the process stood still.
        if (now - _sampleAt > _interval)
        {
            _series.Clear();
            _sampleAt = now;
        }

        _sampleAt += _interval;
        _series.Add(_tally.Finish());
        _tally = new(data.Backend.PageSize);
        _forecast = _series.Forecast(data.Quota.Bytes < 0 ? null : data.Quota.Bytes, space.Disk.IsKnown ? space.Disk.Limit : null);
    }
}
