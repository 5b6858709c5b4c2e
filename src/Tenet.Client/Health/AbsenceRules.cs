using Tenet.Foundation.Text;
using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;
using static Tenet.Protocol.Findings.Phrases;

namespace Tenet.Client.Health;

/// <summary>Members that do not answer, or cannot be asked.</summary>
internal static class AbsenceRules
{
    public static IEnumerable<Finding> Of(HealthSurvey survey, Finding[] said)
    {
        // A member that heals from a lost disk does not answer either. It must be left alone.
        HashSet<string> healers = [.. said.Where(static finding => finding.Code is "healing" or "healing-needs-operator").Select(static finding => finding.Subject)];
        ILookup<bool, SurveyedMember> byHeard = survey.Members.Where(one => one.IsSilent() && one.HasStarted() && !healers.Contains(one.Name())).ToLookup(survey.Hears);
        if (byHeard[true].ToArray() is [_, ..] running)
            yield return OutOfReach(running).About(running);
        if (byHeard[false].ToArray() is [_, ..] silent)
            yield return (survey.IsUnlisted ? NoEndpoint(silent) : Silent(survey, silent)).About(silent);
        foreach (SurveyedMember added in survey.Members.Where(static one => !one.HasStarted()))
            yield return NotStarted(survey, added).About(added);
        foreach (IGrouping<SurveyGap, SurveyedMember> alike in survey.Members.Where(static one => one.Gap is not null && !one.IsSilent()).GroupBy(static one => one.Gap))
            yield return NotAsked(alike.Key, alike.Names()).About(alike);
        foreach (SurveyedMember stray in survey.Strays)
            yield return Stray(stray);
        if (survey.IsUnlisted && survey.Members.Any(static one => one.Status is not null))
            yield return Finding.Of("cannot-tell", Levels.Unknown, "Cannot tell", "No endpoint has listed the members.", "Add the client URL of a voter to `--endpoints`.");
    }

    /// <summary>What the members that do not answer mean for writes.</summary>
    public static string Margin(HealthSurvey survey)
    {
        (int voters, int answering, int spare) = Count(survey);
        string count = $"{answering} of {Counted(voters, "voter")} {(answering == 1 ? "answers" : "answer")}";
        return spare switch
        {
            >= 0 when survey.Members.Any(IsUnreliable) => $"{count}, but not all of them work.",
            > 0 => $"{count}, so the cluster bears {Counted(spare, "more failure")}.",
            0 => $"{count}. One more failure stops all writes.",
            _ when survey.Leader() is null => $"{count}, which is no majority.",
            _ => $"{count}, but a leader is still named: the members may reach each other, and only not at their addresses for clients.",
        };
    }

    private static bool IsUnreliable(SurveyedMember member) =>
        !member.Listed.IsLearner && (member.Status is { Leader: 0 } || member.Report?.Findings.Any(static finding => finding.Code is "stalled" or "forked") == true);

    private static (int Voters, int Answering, int Spare) Count(HealthSurvey survey)
    {
        SurveyedMember[] voters = [.. survey.Members.Where(static one => !one.Listed.IsLearner)];
        int answering = voters.Count(one => !one.IsSilent() || survey.Hears(one));
        return (voters.Length, answering, answering - (voters.Length / 2) - 1);
    }

    private static string Causes(SurveyedMember[] silent) => string.Join(' ', silent.GroupBy(static one => one.Gap.Text).Select(static alike =>
        Sentence(alike.SelectMany(static one => one.Listed.ClientURLs).ToArray() is [_, ..] urls ? $"{alike.Key} at {Listed(urls)}" : alike.Key)));

    private static Finding Silent(HealthSurvey survey, SurveyedMember[] silent)
    {
        bool hasQuorum = Count(survey).Spare >= 0;
        string ifGone = hasQuorum ? Replacement(survey, silent) : LastResort(survey);
        return Finding.Of(
            "member-silent", hasQuorum || survey.Leader() is not null ? Levels.Warning : Levels.Critical,
            $"{silent.Names()} {(silent.Length == 1 ? "does" : "do")} not answer",
            $"{Causes(silent)} {Margin(survey)}",
            $"Read the last line of the log there, and start the member again. {ifGone}".TrimEnd());
    }

    private static Finding OutOfReach(SurveyedMember[] running) => Finding.Of(
        "member-silent", Levels.Warning, $"{running.Names()} {(running.Length == 1 ? "does" : "do")} not answer",
        $"{Causes(running)} The other members still exchange heartbeats with {running.Names()}.",
        "Check the way from here to that client URL, and `--advertise-client-urls`. A member that is just starting or stopping looks the same.",
        subject: "heard");

    /// <summary>Both steps would split a cluster that is only out of this observer's reach.</summary>
    private static string LastResort(HealthSurvey survey)
    {
        if (survey.Leader() is not null)
            return "If it runs, add an address that reaches it to `--endpoints`.";
        string? installation = survey.Members.Select(static one => one.Report?.Installation).FirstOrDefault(static kind => kind is not null);
        if (installation == "chart")
            return "`kubectl describe pod NAME` says why it does not run.";
        string force = installation == "init" ? "`force-new-cluster: true` in its tenet.yaml" : "`--force-new-cluster`";
        if (Count(survey).Answering > 0)
            return $"Only if a majority is gone for good, start one survivor once with {force}. That can lose the last writes.";
        return survey.Members.Any(static one => one.Report is { IsStandby: true }) ? "Only if the voters are gone for good, run `tenet take-over` on the standby." : "";
    }

    private static string Replacement(HealthSurvey survey, SurveyedMember[] silent)
    {
        (string name, string id) = silent is [var only] ? (Argument(only.Name(), "NAME"), HexId.Text(only.Listed.ID)) : ("NAME", "ID");
        return survey.Members.Select(static one => one.Report).FirstOrDefault(static report => report is not null) switch
        {
            { IsRestricted: true } => "",
            { Installation: "init" } when silent.All(one => survey.RoleOf(one) == "standby") =>
                $"If its machine is gone, run `tenetctl member remove {id}` and `tenetctl token create`, and let a new one join with `--standby`.",
            { Installation: "init" } => $"If its machine is gone, run `tenetctl member remove {id}` and `tenetctl token create`, and let a new one join.",
            { Installation: "chart" } => $"`kubectl describe pod {name}` says why it does not run.",
            _ when silent.All(static one => one.Listed.IsLearner) => $"If its machine is gone, run `tenetctl member remove {id}`.",
            _ => $"If its machine is gone, run `tenetctl member replace {name} --peer-urls URL`.",
        };
    }

    private static Finding NoEndpoint(SurveyedMember[] silent) => Finding.Of(
        "cannot-tell", Levels.Unknown, "Cannot tell",
        $"No member answers at {silent.Names()}. {Causes(silent)}",
        "Check `--endpoints` and the flags for TLS. Then read the members' logs: one that starts without a quorum serves no clients until it has one.",
        silent.Names());

    private static Finding NotStarted(HealthSurvey survey, SurveyedMember added) => Finding.Of(
        "member-not-started", Levels.Warning, "A new member has not started",
        $"The member {added.Name()} has been added{(added.Listed.IsLearner ? " as a learner" : ", and counts for the majority")}.",
        survey.Leader() is null
            ? $"Start it with `--initial-cluster-state=existing`. {LastResort(survey)}".TrimEnd()
            : $"Start it with `--initial-cluster-state=existing`, or run `tenetctl member remove {added.Name()}`.",
        added.Name());

    private static Finding NotAsked(SurveyGap gap, string names) => Finding.Of(
        "cannot-tell", Levels.Unknown, "Cannot tell",
        gap.Kind == Gaps.Denied ? "This cluster tells only root how its members are." : $"{names} cannot be asked. {Sentence(gap.Text)}",
        gap.Kind switch
        {
            Gaps.Denied => "Ask again as root.",
            Gaps.OutOfReach => "Ask in each member's process, or with a client whose endpoints are client URLs of the members.",
            Gaps.Expired => "Get a new one from your CA. In a cluster from `tenet init`, root runs `tenetctl user issue USER` on a member's machine.",
            Gaps.Login => "If you have named no user, sign in or give tenetctl `--user`. A password works only at members that have a quorum; a client certificate works without.",
            _ => "If a certificate is the cause, check that none has expired, and that both sides trust the other's. "
                + "If `--advertise-client-urls` does not lead there, add its client URL to `--endpoints`.",
        },
        names);

    private static Finding Stray(SurveyedMember endpoint) => Finding.Of(
        "stray-endpoint", endpoint.Gap.Kind == Gaps.Foreign ? Levels.Warning : Levels.Info, "An endpoint leads to no member",
        $"{endpoint.Name()}: {Ended(endpoint.Gap.Text)}",
        "Correct `--endpoints`, here and in your clients.",
        endpoint.Name());
}
