using Tenet.Foundation.Certificates;
using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Apply;

namespace Tenet.Server.Findings;

/// <summary>The certificates of <c>tenetctl user issue --valid-for</c>, and what else the cluster's record knows.</summary>
internal sealed class PkiRules(MemberEnvironment environment, MemberData data) : IFindingRules
{
    /// <summary>A certificate that nobody has missed for so long was meant to end.</summary>
    private static readonly TimeSpan MissedMax = TimeSpan.FromDays(7);

    public IEnumerable<Symptom> Look()
    {
        if (data.Members.Record.Current is not { Ca: { } ca } record)
            return [];
        DateTimeOffset now = environment.Clock.GetUtcNow();
        return ca.ShortLived.Concat(record.OldCa?.ShortLived.ExceptBy(ca.Users, static issued => issued.User) ?? [])
            .Where(issued => Expiry.IsOverdue(TimeOf(issued.Issued), TimeOf(issued.Expires), now) && data.Auth.Current.FindUser(issued.User) is not null)
            .OrderByDescending(static issued => issued.Expires)
            .Take(MemberFindings.SubjectsMax)
            .Select(issued => new Symptom(Ends(issued.User, TimeOf(issued.Expires) - now).OfCluster()));
    }

    public void Describe(MemberReport report)
    {
        if (report.IsRestricted || environment.Plan is null)
            return;
        report.Installation = environment.Machine is null ? "chart" : "init";
        string[] urls = [.. data.Members.Record.Current?.Machines.Where(static machine => machine.Standby).Select(static machine => machine.PeerUrl) ?? []];
        report.StandbyIds.AddRange(report.Members.Where(listed => listed.IsLearner && listed.PeerURLs.Any(urls.Contains)).Select(static listed => listed.ID));
    }

    private static DateTimeOffset TimeOf(long seconds) => DateTimeOffset.FromUnixTimeSeconds(seconds);

    private static Finding Ends(string user, TimeSpan left)
    {
        string name = Phrases.Argument(user, "USER");
        string orDelete = user == "root" ? "" : $" If nobody needs them, run `tenetctl user delete {name}`.";
        return Finding.Of(
            "user-certificate-expires", -left > MissedMax ? Levels.Info : Levels.Warning,
            left > TimeSpan.Zero ? "A user's certificate expires soon" : "A user's certificate has expired",
            $"The last certificate of the user {user} {Phrases.Expires(left)}.",
            $"Run `tenetctl user issue {name}`, with `--valid-for` if it is to end again, and hand out the files.{orDelete}",
            user);
    }
}
