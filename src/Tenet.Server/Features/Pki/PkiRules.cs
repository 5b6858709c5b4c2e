using Tenet.Foundation.Certificates;
using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Apply;
using Tenet.Server.Findings;

namespace Tenet.Server.Features.Pki;

/// <summary>The certificates of <c>tenetctl user issue --valid-for</c>, and what else the cluster's record knows.</summary>
internal sealed class PkiRules(MemberEnvironment environment, MemberData data) : IFindingRules
{
    /// <summary>A certificate that nobody has missed for so long was meant to end.</summary>
    private static readonly TimeSpan MissedMax = TimeSpan.FromDays(7);

    public IEnumerable<Symptom> Look()
    {
        if (data.Members.Record.Current is not { Ca: not null } record)
            return [];
        DateTimeOffset now = environment.Clock.GetUtcNow();
        return UserCertificates.ShortLived(record)
            .Where(issued => Expiry.IsOverdue(TimeOf(issued.Issued), TimeOf(issued.Expires), now) && data.Auth.Current.FindUser(issued.User) is not null)
            .OrderByDescending(static issued => issued.Expires)
            .Take(MemberFindings.SubjectsMax)
            .Select(issued => new Symptom(Ends(issued.User, TimeOf(issued.Expires) - now).OfCluster()))
            .Concat(Unenforced(record));
    }

    public void Describe(MemberReport report)
    {
        if (report.IsRestricted || environment.Plan is null)
            return;
        report.Installation = environment.Machine is null ? "chart" : "init";
        report.Certificates.AddRange(NextExpiries());
        string[] urls = [.. data.Members.Record.Current?.Machines.Where(static machine => machine.Standby).Select(static machine => machine.PeerUrl) ?? []];
        report.StandbyIds.AddRange(report.Members.Where(listed => listed.IsLearner && listed.PeerURLs.Any(urls.Contains)).Select(static listed => listed.ID));
    }

    private IEnumerable<CertificateExpiry> NextExpiries() => (data.Members.Record.Current is { Ca: not null } record ? UserCertificates.ShortLived(record) : [])
        .Where(issued => TimeOf(issued.Expires) > environment.Clock.GetUtcNow())
        .OrderBy(static issued => issued.Expires)
        .Take(MemberFindings.SubjectsMax)
        .Select(static issued => new CertificateExpiry { Name = $"user {issued.User}", UnixSeconds = issued.Expires });

    private static IEnumerable<Symptom> Unenforced(ClusterRecord record) =>
        from machine in record.Machines
        where machine is { Revokes: false, AwaitedUntil: 0 } && (record.Holders.Any(static holder => holder.WasRevoked) || MachineKeys.Revoked(record).Any())
        select new Symptom(Finding.Of(
            "revocation-not-enforced", Levels.Warning, "A member accepts revoked certificates",
            $"{machine.Name} runs an older version, which knows no revocations.",
            "Upgrade it, or remove it.",
            machine.Name).OfCluster());

    private static DateTimeOffset TimeOf(long seconds) => DateTimeOffset.FromUnixTimeSeconds(seconds);

    private static Finding Ends(string user, TimeSpan left)
    {
        string name = Phrases.Argument(user, "USER");
        string orDelete = user == "root" ? " If nobody needs them, run `tenetctl user revoke root`." : $" If nobody needs them, run `tenetctl user delete {name}`.";
        return Finding.Of(
            "user-certificate-expires", -left > MissedMax ? Levels.Info : Levels.Warning,
            left > TimeSpan.Zero ? "A user's certificate expires soon" : "A user's certificate has expired",
            $"The last certificate of the user {user} {Phrases.Expires(left)}.",
            $"Run `tenetctl user issue {name}`, and hand out the files. They last as long as these did, unless you give `--valid-for`.{orDelete}",
            user);
    }
}
