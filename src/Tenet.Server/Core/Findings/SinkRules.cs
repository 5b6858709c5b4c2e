using Tenet.Foundation.Guests;
using Tenet.Foundation.Metrics;
using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Messages;

namespace Tenet.Server.Findings;

/// <summary>Whether the optional sinks take what the member writes. The audit log and the archive have rules of their own.</summary>
internal sealed class SinkRules : IFindingRules
{
    private readonly LocalMember _member;
    private readonly IEngineView _state;
    private readonly Watched[] _sinks;

    public SinkRules(LocalMember member, IEngineView state, IEnumerable<SinkHealth> sinks)
    {
        (_member, _state) = (member, state);

        // A sink can outlive a member, and earlier losses are not this one's.
        _sinks = [.. sinks.Select(static health => new Watched(health, health.Dropped, new RisingCounter()))];
        member.Metrics.Registry.Computed(
            "tenet_sink_dropped_total", "Log lines, spans and measurements that were dropped because their sink failed or was too slow.", MetricKind.Counter, "sink", Dropped);
    }

    public IEnumerable<Symptom> Look()
    {
        foreach ((SinkHealth health, long droppedBefore, RisingCounter losses) in _sinks)
        {
            // The journal shares the disk of the database, and a stall of that says more.
            if (health.Trouble is { } trouble && (health.Sink != Sink.Journal || _state.Fitness.Stall is null))
                yield return new(Failing(health, trouble));
            if (health.Sink.IsLossNotable && losses.Follow(health.Dropped - droppedBefore, _member.Now) is var (level, age))
                yield return new(Lost(health, level, age));
        }
    }

    private static string At(SinkHealth health) => health.Place.Length > 0 ? $" ({health.Place})" : "";

    private IEnumerable<(string, double)> Dropped() =>
        _sinks.GroupBy(static each => each.Health.Sink.Name).Select(static same => (same.Key, (double)same.Sum(static each => each.Health.Dropped)));

    private string SubjectOf(SinkHealth health) => $"{_member.Options.Name} {health.Sink.Name} {health.Place}".TrimEnd();

    private Finding Failing(SinkHealth health, string trouble) => Finding.Of(
        "sink-failing", Levels.Warning, $"{_member.Options.Name} cannot {health.Sink.Work}",
        $"It cannot {health.Sink.Work}{At(health)}: {trouble.TrimEnd('.')}. It goes on serving.",
        Phrases.Sentence(health.Sink.Advice), SubjectOf(health));

    private Finding Lost(SinkHealth health, string level, string age) => Finding.Of(
        "sink-dropped", level, $"{_member.Options.Name} could not always {health.Sink.Work}",
        $"The sink {health.Sink.Name}{At(health)} failed or was too slow {age}. `tenet_sink_dropped_total` says how much is missing.",
        Phrases.Sentence(health.Sink.Advice), SubjectOf(health));

    private sealed record Watched(SinkHealth Health, long DroppedBefore, RisingCounter Losses);
}
