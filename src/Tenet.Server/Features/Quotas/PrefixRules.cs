using System.Text.Unicode;
using Tenet.Foundation.Text;
using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Findings;
using Tenet.Server.Messages;
using Tenet.Server.Telemetry;
using Tenet.State.Mvcc;
using static Tenet.Protocol.Findings.CommonFindings;

namespace Tenet.Server.Features.Quotas;

/// <summary>The quotas of prefixes.</summary>
internal sealed class PrefixRules(LocalMember member, MvccStore store, PrefixAdmission admission) : IFindingRules
{
    private readonly RisingCounter _refusals = new();
    private double _fillAtRefusal;

    public IEnumerable<Symptom> Look()
    {
        QuotaFill[] fullest = Fullest();
        foreach (QuotaFill prefix in fullest.Where(static prefix => FillOf(prefix) >= FillMax))
            yield return new(Filled(prefix).OfCluster());

        // A quota for bytes refuses writes before it is quite full. That is over when somebody has made room.
        (long refusals, double fill) = (admission.Refusals, fullest.Sum(FillOf));
        if (refusals > _refusals.Count)
            _fillAtRefusal = fill;
        if (_refusals.Follow(refusals, member.Now) is var (level, age) && fullest.All(static prefix => FillOf(prefix) < 1))
            yield return new(Refused(fill < _fillAtRefusal ? Levels.Info : level, age).OfCluster());
    }

    public void Describe(MemberReport report)
    {
        if (report.IsRestricted)
            return;
        report.Quotas.AddRange(Fullest());
        report.QuotaCount = store.Prefixes.Limited.Count;
    }

    private static Finding Filled(QuotaFill fill)
    {
        string name = Utf8.IsValid(fill.Quota.Prefix.Span) ? fill.Quota.Prefix.ToStringUtf8() : NameText.Of(fill.Quota.Prefix);
        (string amount, string flag) = Share(fill.Keys, fill.Quota.Keys) >= Share(fill.Bytes, fill.Quota.Bytes)
            ? (Phrases.Counted(fill.Keys, "key"), "--keys COUNT")
            : (ByteCounts.Format(fill.Bytes), "--bytes SIZE");
        string text = $"{name} has {amount}, {Phrases.Percent(FillOf(fill))} of its quota.";
        string remedy = $"Delete keys there, or have root raise the limit with `tenetctl quota set {Phrases.Argument(name, "PREFIX")} {flag}`.";
        return FillOf(fill) >= 1
            ? Finding.Of("prefix-full", Levels.Critical, "A prefix is full", $"{text} New keys are refused.", remedy, name)
            : Finding.Of("prefix-nearly-full", Levels.Warning, "A prefix is nearly full", text, remedy, name);
    }

    private static Finding Refused(string level, string age) => Finding.Of(
        "prefix-refused-writes", level, "A prefix has refused writes",
        $"A write did not fit into the quota of its prefix {age}.",
        "`tenetctl quota list` shows the quotas, and `tenetctl top --cluster` who writes.");

    private QuotaFill[] Fullest() => [.. store.Prefixes.Limited.Select(static prefix => prefix.ToMessage()).OrderByDescending(FillOf).Take(MemberFindings.SubjectsMax)];
}
