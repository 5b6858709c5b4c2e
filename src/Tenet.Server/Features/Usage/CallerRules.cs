using Google.Protobuf;
using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Findings;
using Tenet.Server.Messages;
using Tenet.Server.Telemetry;

namespace Tenet.Server.Features.Usage;

/// <summary>Clients that are cut off, fail or fall behind.</summary>
/// <param name="member">The member.</param>
/// <param name="report">Visits every call and watcher, so it runs seldom, and never for a caller.</param>
internal sealed class CallerRules(LocalMember member, Func<TopResponse> report) : IFindingRules
{
    private const int WatchLagMax = 1_000;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    /// <summary>Three measurements must agree.</summary>
    private static readonly TimeSpan MinDuration = TimeSpan.FromSeconds(75);

    private readonly RisingCounter _cuts = new();
    private Dictionary<ByteString, UsageRow> _before = [];
    private TimeSpan _measuredAt = member.Now;
    private string _lastCut = "";
    private volatile Symptom[] _symptoms = [];

    public IEnumerable<Symptom> Look() => _symptoms;

    public void Measure()
    {
        TimeSpan elapsed = member.Now - _measuredAt;
        if (elapsed < Interval)
            return;
        UsageRow[] totals = [.. report().Callers];
        UsageRow[] rows = [.. totals.Select(SinceBefore)];
        (_before, _measuredAt) = (totals.ToDictionary(static row => row.Name), member.Now);
        IEnumerable<UsageRow> failing = rows.Where(row => row.FailedCalls > elapsed.TotalSeconds && 2 * row.FailedCalls > row.Calls);
        IEnumerable<UsageRow> behind = rows.Where(static row => row.WatchLag > WatchLagMax);
        _symptoms = [.. CutOff(rows), .. Lasting(failing, Failing), .. Lasting(behind, Behind)];
    }

    /// <summary>By name, so that the same callers are chosen each time.</summary>
    private static IEnumerable<Symptom> Lasting(IEnumerable<UsageRow> rows, Func<string, Finding> findingOf) =>
        rows.Select(static row => NameText.Of(row.Name)).Order(StringComparer.Ordinal).Take(MemberFindings.SubjectsMax).Select(name => new Symptom(findingOf(name)) { MinDuration = MinDuration });

    private static Finding Failing(string caller) => Finding.Of(
        "caller-failing", Levels.Info, "A client's calls fail", $"Most calls of {caller} fail.", "`tenetctl top --cluster` shows the errors.", caller);

    private static Finding Behind(string caller) => Finding.Of(
        "watcher-behind", Levels.Warning, "A watcher is behind",
        $"A watcher of {caller} is over {Phrases.Counted(WatchLagMax, "revision")} behind. A compaction can end it.",
        "Let that client read its events faster, or watch fewer keys.",
        caller);

    private IEnumerable<Symptom> CutOff(UsageRow[] rows)
    {
        if (rows.MaxBy(static row => row.ShedCalls) is { ShedCalls: > 0 } most)
            _lastCut = NameText.Of(most.Name);
        if (_cuts.Follow(_cuts.Count + rows.Sum(static row => row.ShedCalls), member.Now) is not var (level, age))
            yield break;
        yield return new(Finding.Of(
            "caller-cut-off", level, "A client was cut off",
            $"Calls of {_lastCut} were ended {age}. It held too much memory, or did not read its answers.",
            "Let that client read in pages and without pauses, or raise `--memory-limit`.",
            _lastCut));
    }

    /// <summary>The totals of a caller start again at zero after the ledger has forgotten it.</summary>
    private UsageRow SinceBefore(UsageRow row) => _before.GetValueOrDefault(row.Name) is { } before && before.Calls <= row.Calls && before.ShedCalls <= row.ShedCalls
        ? new(row) { Calls = row.Calls - before.Calls, FailedCalls = row.FailedCalls - before.FailedCalls, ShedCalls = row.ShedCalls - before.ShedCalls }
        : row;
}
