using Tenet.Foundation.Guests;
using Tenet.Foundation.Metrics;
using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Messages;

namespace Tenet.Server.Findings;

/// <summary>
/// The one place where a member judges itself. The rules read what the loops publish anyway, on the thread that asks. So a write pays nothing, and a
/// loop that hangs hides nothing. A timer looks too, to learn how long a symptom has lasted. Any thread.
/// </summary>
internal sealed class MemberFindings
{
    /// <summary>A rule names at most so many prefixes, callers or users.</summary>
    public const int SubjectsMax = 5;

    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly LocalMember _member;
    private readonly Lock _lock = new();
    private volatile IFindingRules[] _rules;
    private Dictionary<(string Code, string Subject), TimeSpan> _since = [];
    private int _isMeasuring;

    public MemberFindings(LocalMember member, IFindingRules[] rules)
    {
        (_member, _rules) = (member, rules);
        member.Metrics.Registry.Computed(
            Levels.Metric, "The level of each finding that 'tenetctl status' gets from this member: 0 info, 2 warning, 3 critical.", MetricKind.Gauge, "code", Series);
    }

    /// <summary>Adds the rules of a feature or of the host, while the member starts.</summary>
    public void Add(IFindingRules rules) => _rules = [.. _rules, rules];

    /// <summary>Calls <see cref="Tick"/> until the member stops.</summary>
    public void Start()
    {
        ITimer timer = Guard.Timer(_member.Clock, Tick, Interval, Interval, _member.Log);
        _member.StoppingToken.Register(timer.Dispose);
    }

    public void Tick()
    {
        // A measurement that hangs keeps one thread, and no more.
        if (Interlocked.Exchange(ref _isMeasuring, 1) == 0)
            Measure();
        Look();
    }

    /// <summary>Adds the findings and the facts of all features.</summary>
    public void Describe(MemberReport report)
    {
        report.Findings.AddRange(Look().Select(symptom => report.IsRestricted && !symptom.IsPublic ? WithoutDetails(symptom.Finding) : symptom.Finding).Distinct());
        foreach (IFindingRules rules in _rules)
            rules.Describe(report);
    }

    private static Finding WithoutDetails(Finding finding) => new(finding) { Subject = "", Text = "Only root may see the details.", Remedy = "Ask again as root." };

    private void Measure()
    {
        try
        {
            foreach (IFindingRules rules in _rules)
                rules.Measure();
        }
        finally
        {
            Volatile.Write(ref _isMeasuring, 0);
        }
    }

    private List<Symptom> Look()
    {
        lock (_lock)
        {
            TimeSpan now = _member.Now;
            Dictionary<(string, string), TimeSpan> since = [];
            List<Symptom> shown = [];
            foreach (Symptom symptom in _rules.SelectMany(static rules => rules.Look()))
            {
                (string, string) key = (symptom.Finding.Code, symptom.Finding.Subject);
                since[key] = _since.GetValueOrDefault(key, now);
                if (now - since[key] >= symptom.MinDuration)
                    shown.Add(symptom);
                else if (symptom.IsShownEarly)
                    shown.Add(symptom with { Finding = new(symptom.Finding) { Level = Levels.Info } });
            }

            _since = since;
            return shown;
        }
    }

    private IEnumerable<(string, double)> Series() =>
        Look().GroupBy(static symptom => symptom.Finding.Code).Select(static same => (same.Key, (double)same.Max(static symptom => Levels.Rank(symptom.Finding.Level))));
}
