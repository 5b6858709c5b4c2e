using Tenet.Protocol.Versions;

namespace Tenet.Ctl.Migration;

/// <summary>What the operator has asked for.</summary>
/// <param name="IsBack">True for the way from Tenet to etcd.</param>
/// <param name="AllowsDowntime">True if a cluster that is too small may stop during a step.</param>
internal readonly record struct Course(bool IsBack, bool AllowsDowntime);

/// <summary>Judges the facts. It names a next member only if nothing stands in the way and nothing is unknown.</summary>
internal sealed class Assessment
{
    public const int BlockedCode = 7;
    public const int CannotTellCode = 8;
    public const string Backup = "snapshot save before.db";

    private readonly Course _course;
    private readonly MemberFacts? _candidate;

    public Assessment(MemberFacts[] members, DataVerdict data, IEnumerable<Finding> others, Course course)
    {
        Members = members;
        Data = data;
        _course = course;
        // With the leader last, the cluster changes its leader only once.
        _candidate = members.Where(member => member.Pages?.IsTenet == course.IsBack).MinBy(static member => (member.IsLeader, !member.Member.IsLearner));
        Findings = [.. ClusterRules.Apply(members).Concat(Quorum()).Concat(OfData()).Concat(others).Distinct()];
    }

    public MemberFacts[] Members { get; }

    public DataVerdict Data { get; }

    public Finding[] Findings { get; }

    public Version? ClusterVersion => Members.Max(static member => member.Pages?.ClusterVersion);

    public MemberFacts? Next => Verdict.ExitCode == 0 ? _candidate : null;

    public (string Code, int ExitCode, string Text) Verdict => _candidate switch
    {
        _ when Has(Finding.Obstacle) => ("blocked", BlockedCode, "the cluster cannot move now. Remove the obstacles, and run this command again"),
        _ when Has(Finding.Unknown) || Data.Code == DataVerdict.CannotTell => ("cannot_tell", CannotTellCode, "cannot tell whether the cluster can move. Stop no member"),
        null => ("done", 0, $"all members run {(_course.IsBack ? "etcd" : "Tenet")}"),
        _ => ("ready", 0, $"the cluster can move. {Step(_candidate)}"),
    };

    /// <summary>Empty if there is no step to undo, or the cluster version is unknown.</summary>
    public string WayBack
    {
        get
        {
            if (ClusterVersion < OldestEtcd.Version)
                return "";
            return _course.IsBack
                ? "stop etcd, and start Tenet on the same data directory"
                : $"stop Tenet, and start etcd {ClusterVersion} on the same data directory; an older etcd refuses it. `tenetctl migrate --back` gives the order";
        }
    }

    private bool Has(string level) => Findings.Any(finding => finding.Level == level);

    private string Step(MemberFacts member)
    {
        string backup = Members.All(one => one.Pages?.IsTenet == _course.IsBack) ? $"Save a backup first: `tenetctl {Backup}`. " : "";
        string change = _course.IsBack
            ? $"stop Tenet there, and start etcd {ClusterVersion} on its data directory, without Tenet's own flags"
            : "stop etcd there, and start Tenet with the same settings and data directory";
        return $"{backup}Next is {member.Name}: {change}. Then run this command again";
    }

    private IEnumerable<Finding> Quorum()
    {
        if (_candidate is not { Member.IsLearner: false })
            yield break;
        MemberFacts[] voters = [.. Members.Where(static member => !member.Member.IsLearner)];
        int staying = voters.Count(member => member != _candidate && member.Trouble?.Level != Finding.Obstacle);
        if (staying > voters.Length / 2)
            yield break;
        string loss = $"while {_candidate.Name} restarts, {staying} of {voters.Length} voting members would run, which is no quorum";
        if (voters.Length > 2)
            yield return new(Finding.Obstacle, "quorum", $"{loss}. Bring the others back first");
        else if (_course.AllowsDowntime)
            yield return new(Finding.Note, "quorum", loss);
        else
            yield return new(Finding.Obstacle, "quorum", $"{loss}. Grow the cluster to three, or accept the pause with --allow-downtime");
    }

    private IEnumerable<Finding> OfData()
    {
        if (Data.Code == DataVerdict.Different)
            yield return new(Finding.Obstacle, "data_differs", "the members' data differs. Save a snapshot of each, and replace the wrong one with `tenetctl member replace`");
    }
}
