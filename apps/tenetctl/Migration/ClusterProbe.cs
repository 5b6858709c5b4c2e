using System.Diagnostics;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Members;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Ctl.Migration;

/// <summary>Collects the facts of all members.</summary>
internal sealed class ClusterProbe(Session session, MemberReads reads, TlsFiles tls, TimeSpan timeout)
{
    /// <exception cref="CallException">The list of members could not be read.</exception>
    public async Task<MemberFacts[]> RunAsync(IReadOnlyList<string> httpEndpoints)
    {
        await using TenetClient anonymous = session.AnonymousClient();
        // A cluster without a quorum has no linearizable list, but its members should be named.
        ClusterSurvey survey = await ClusterSurvey.TakeAsync(session, session.Client, anonymous, linearizable: false);
        MemberFacts[] members = await Task.WhenAll(survey.Members.Select(member => ExamineAsync(survey, member)));
        IEnumerable<string> urls = members.Select(static member => member.Url).Concat(httpEndpoints).Where(static url => url.Length > 0);
        PageFacts?[] pages = await Task.WhenAll(urls.Select(url => MemberPages.ReadAsync(session.Outgoing, url, tls.Load(), timeout, session.Cancellation)));
        return [.. members
            .Select(member => member with { Pages = Array.Find(pages, page => page?.Id == member.Member.ID.ToString("x")) })
            .OrderBy(static member => member.Name, StringComparer.Ordinal)];
    }

    /// <summary>A refused user says nothing about the health of a member.</summary>
    private static Finding? RefusalOf(MemberFacts member, CallException? failure) => failure is { Code: StatusCode.PermissionDenied or StatusCode.Unauthenticated or StatusCode.InvalidArgument }
        ? new(Finding.Unknown, "refused", $"{member.Name} refuses to tell ({CallErrors.Text(failure)}). Use a user or a certificate with the role root")
        : null;

    private static Finding Silence(MemberFacts member, ClusterSurvey survey)
    {
        if (member.Member.ClientURLs.Count == 0)
            return new(Finding.Obstacle, "unstarted", $"{member.Name} was added, but has never started. Start it, or run `tenetctl member remove {member.Member.ID:x}`");
        if (survey.TlsAdviceFor(member.Member) is { } advice)
            return new(Finding.Unknown, "refused", advice);
        CallException? failure = survey.FailureOf(member.Member);
        string reason = ConnectionFault.Of(failure)?.Cause ?? failure?.Message ?? "another member answers there";
        return RefusalOf(member, failure) ?? new(
            Finding.Obstacle, "unreachable", $"{member.Name} does not answer at {string.Join(", ", member.Member.ClientURLs)} ({reason}). Start it, or add its address to --endpoints");
    }

    private async Task<MemberFacts> ExamineAsync(ClusterSurvey survey, Member listed)
    {
        MemberFacts member = new(listed);
        if (survey.AnyAnswerOf(listed) is not { } answer)
            return member with { Trouble = Silence(member, survey) };
        member = member with { Url = answer.Url, Status = answer.Status };
        if (answer.Status is not { } status)
            return member with { Trouble = new(Finding.Unknown, "refused", $"{member.Name} is a learner, where nobody can log in. Use root's certificate, or promote or remove it") };
        if (status.Header.ClusterId != survey.List.Header.ClusterId)
            return member with { Trouble = new(Finding.Obstacle, "other_cluster", $"{member.Name} at {member.Url} belongs to another cluster. Check its data directory") };
        if (status.Leader == 0)
            return member with { Trouble = new(Finding.Obstacle, "no_leader", $"{member.Name} has no leader. Check that it reaches a majority at their peer URLs") };
        try
        {
            return await CatchesUpAsync(member, survey.CommittedIndex)
                ? member with { IsDowngrading = await IsDowngradingAsync(member, status) }
                : member with { Trouble = Lag(member, $"it had applied entry {status.RaftAppliedIndex} of {survey.CommittedIndex}") };
        }
        catch (CallException failure)
        {
            return member with { Trouble = RefusalOf(member, failure) ?? Lag(member, CallErrors.Text(failure)) };
        }
    }

    private static Finding Lag(MemberFacts member, string reason) =>
        new(Finding.Obstacle, "lagging", $"{member.Name} cannot show that it is up to date ({reason}). Wait for it, or read its log");

    private async Task<bool> IsDowngradingAsync(MemberFacts member, StatusResponse status)
    {
        if (MemberFacts.ReleaseOf(status.Version) is { Minor: 5 } && member.IsLeader)
            return await reads.IsDowngradingTo34Async(member);
        return status.DowngradeInfo is { Enabled: true };
    }

    private async Task<bool> CatchesUpAsync(MemberFacts member, ulong committed)
    {
        if (!member.Member.IsLearner)
            return await reads.RevisionAsync(member) > 0;
        long start = Stopwatch.GetTimestamp();
        for (StatusResponse status = member.Status!; status.RaftAppliedIndex < committed; status = await reads.StatusAsync(member))
        {
            if (Stopwatch.GetElapsedTime(start) > timeout)
                return false;
            await Task.Delay(TimeSpan.FromMilliseconds(100), session.Cancellation);
        }

        return true;
    }
}
