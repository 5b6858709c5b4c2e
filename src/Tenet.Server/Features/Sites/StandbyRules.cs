using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Findings;

namespace Tenet.Server.Features.Sites;

/// <summary>What a take-over would lose, and what is left of the former cluster after one.</summary>
internal sealed class StandbyRules(string name, Standby standby) : IFindingRules
{
    private const int LagSecondsMax = 60;

    public IEnumerable<Symptom> Look()
    {
        // A new standby cannot tell until its first read is answered.
        if (standby.LagSeconds is > LagSecondsMax and double lag)
            yield return new(Lags(lag)) { IsPublic = true, IsShownEarly = true, MinDuration = TimeSpan.FromSeconds(double.IsFinite(lag) ? 0 : LagSecondsMax) };
        if (standby.FormerMembers is [_, ..] former)
            yield return new(FormerSiteRuns(former).OfCluster()) { IsPublic = true };
    }

    public void Describe(MemberReport report)
    {
        if (!report.Status.IsLearner)
            return;
        double lag = standby.LagSeconds;
        (report.IsStandby, report.StandbyLagNanos) = (true, double.IsFinite(lag) ? (long)(lag * 1e9) : -1);
    }

    private static Finding FormerSiteRuns(string[] lines) => Finding.Of(
        "former-member-runs", Levels.Critical, "A member from before the take-over runs",
        string.Join(' ', lines.Select(Phrases.Sentence)),
        "Stop it at once: what clients write there never reaches this cluster.");

    private Finding Lags(double seconds) => Finding.Of(
        "standby-lags", Levels.Warning, $"The standby {name} is behind",
        double.IsFinite(seconds)
            ? $"It may lack the writes of the last {Phrases.Duration(TimeSpan.FromSeconds(seconds))}. A take-over would lose them."
            : "It cannot tell yet up to which time it has the writes.",
        "Check its link to the voters' peer URLs, and its disk.",
        name);
}
