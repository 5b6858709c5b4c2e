using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Output;
using Tenet.Offline.Output;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Members;

/// <summary>Replaces a member. The next step depends only on the current member list, so the same command continues after an interruption before the promotion.</summary>
internal sealed class Replacement(Session session, string old, string[] peerUrls, string givenName, CancellationToken interrupted) : IAsyncDisposable
{
    /// <summary>A learner with at most this many entries to apply has caught up; a busy cluster always has some.</summary>
    private const ulong LagMax = 5_000;

    private const string BesideStandby = "Beside a standby, add --as-voter";

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly TenetClient _client = session.AnotherClient();
    private readonly TenetClient _anonymous = session.AnonymousClient();
    private readonly OutputWriter _steps = session.Display.Format == OutputFormat.Simple ? session.Console.Out : session.Console.Error;

    /// <summary>True to add the new member as a voter. The others must then have a quorum without it.</summary>
    public bool AddsVoter { get; init; }

    /// <summary>Performs all remaining steps.</summary>
    /// <returns>The members afterwards.</returns>
    /// <exception cref="CommandException">The replacement is impossible, or would cost the quorum.</exception>
    /// <exception cref="CallException">A request failed.</exception>
    /// <exception cref="OperationCanceledException">The user has interrupted the command.</exception>
    public async Task<MemberListResponse> RunAsync()
    {
        ClusterSurvey survey = await ShowWaitAsync(FirstSurveyAsync());
        Member? joining = survey.Members.FirstOrDefault(member => member.PeerURLs.Order(StringComparer.Ordinal).SequenceEqual(peerUrls));
        Member? leaving = Find(survey.Members.Where(member => member != joining));

        // A member whose data is lost can be replaced at its own address.
        if (leaving is null && joining is { IsLearner: false } && survey.AnswerOf(joining) is null && Find([joining]) is { } lost)
            (leaving, joining) = (lost, null);
        if (leaving is null && joining is { IsLearner: false } && Find([joining]) is not null)
        {
            Say($"Nothing to do: member {joining.ID:x} has these peer URLs and is a voting member");
            return survey.List;
        }

        Check(survey, leaving, joining);

        if (joining is null)
        {
            bool isGone = survey.AnswerOf(leaving!) is null;
            if (AddsVoter)
                survey.RequireQuorum(isGone ? survey.Voters : survey.Voters.Append(new Member { Name = "the new member" }), "the cluster with a voter that has not started");
            if (isGone)
                await RemoveAsync(leaving!, interrupted);
            joining = await AddAsync(survey, leaving!, isGone);
            leaving = isGone ? null : leaving;
        }
        else if (joining.Name.Length == 0)
        {
            await SayHowToStartAsync(joining, survey.Members, leaving);
        }

        await PromoteAsync(joining);

        // The same command could not continue after the promotion, so an interruption waits for the removal.
        if (leaving is not null)
            await RemoveAsync(leaving, CancellationToken.None);
        return await _client.Invoker.UnaryAsync(ClusterMethods.MemberList, new MemberListRequest { Linearizable = true }, session.Bounded);
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _anonymous.DisposeAsync();
    }

    private void Check(ClusterSurvey survey, Member? leaving, Member? joining)
    {
        if (leaving is null && joining is null)
        {
            throw new CommandException(ExitCode.Error, $"no member has the name or ID {TerminalText.Safe(old)}, and none has these peer URLs. If the old member has been removed, "
                + "add the new one with `member add --learner`, and run this command again");
        }

        if (leaving is { IsLearner: true })
            throw new CommandException(ExitCode.Error, $"{ClusterSurvey.NameOf(leaving)} is a learner. Remove it with `member remove`, and add another one");

        // By default a cluster accepts only one learner. The old member must not be removed if the new one cannot be added.
        if (!AddsVoter && joining is null && survey.AnswerOf(leaving!) is null && survey.Members.FirstOrDefault(static member => member.IsLearner) is { } learner)
            throw new CommandException(
                ExitCode.Error, $"{ClusterSurvey.NameOf(learner)} is a learner, and the new member has to be one first. Promote or remove the other one before. {BesideStandby}");

        // The member list cannot tell an interrupted replacement from a mistake in the arguments, and a removal cannot be undone.
        if (joining is { IsLearner: false })
        {
            throw new CommandException(ExitCode.Error, $"{ClusterSurvey.NameOf(joining)} has these peer URLs, and is a voting member already. " + (leaving is null
                ? $"No member has the name or ID {TerminalText.Safe(old)}: if you have replaced it, nothing is left to do"
                : $"If it is the replacement of {ClusterSurvey.NameOf(leaving)}, finish with `member remove {leaving.ID:x}`"));
        }
    }

    private Member? Find(IEnumerable<Member> members) => new MemberIdentifier(old).Find(members);

    /// <summary>A survey waits for a dead member until the command's timeout. A terminal must not look stuck meanwhile.</summary>
    private async Task<ClusterSurvey> ShowWaitAsync(Task<ClusterSurvey> survey)
    {
        using ProgressLine progress = new(session.Console);
        progress.Show("waiting for each member to answer");
        return await survey;
    }

    private async Task<ClusterSurvey> FirstSurveyAsync()
    {
        const string Subject = "a replacement";
        ClusterSurvey survey;
        try
        {
            survey = await SurveyAsync();
        }
        catch (CallException)
        {
            // Without a quorum the linearizable list fails, but a member's own list shows which ones are missing. With a quorum, the cluster has only
            // just lost its leader: try again.
            survey = await SurveyAsync(linearizable: false);
            survey.RequireQuorum(survey.Voters, Subject);
            survey = await SurveyAsync();
        }

        survey.RequireQuorum(survey.Voters, Subject);
        return survey;
    }

    /// <summary>A member without TLS must not pass for dead: it would be removed before its replacement has the data.</summary>
    private async Task<ClusterSurvey> SurveyAsync(bool linearizable = true)
    {
        ClusterSurvey survey = await ClusterSurvey.TakeAsync(session, _client, _anonymous, linearizable).WaitAsync(interrupted);
        string? advice = survey.Members.Select(survey.TlsAdviceFor).OfType<string>().FirstOrDefault();
        return advice is null ? survey : throw new CommandException(ExitCode.Error, advice);
    }

    private async Task<Member> AddAsync(ClusterSurvey survey, Member leaving, bool isGone)
    {
        MemberAddResponse added;
        try
        {
            // If the old member is removed already, an interruption must wait for this step: the same command could not continue otherwise.
            MemberAddRequest request = new() { IsLearner = !AddsVoter, PeerURLs = { peerUrls } };
            added = await MemberChanges.MakeAsync(_client.Invoker, ClusterMethods.MemberAdd, request, session.Bounded, isGone ? CancellationToken.None : interrupted);
        }
        catch (CallException refusal) when (isGone)
        {
            throw new CommandException(ExitCode.Error, $"{CallErrors.Text(refusal)}. The old member has been removed already. "
                + $"Add the new one with `member add {ClusterSurvey.NameOf(leaving)} --learner --peer-urls={string.Join(',', peerUrls)}`, and run this command again", refusal);
        }
        catch (CallException refusal) when (refusal.Message == EtcdErrors.TooManyLearners.Message)
        {
            throw new CommandException(ExitCode.Error, $"{refusal.Message}. {BesideStandby}", refusal);
        }
        catch (CallException refusal) when (refusal.Message == EtcdErrors.UnhealthyCluster.Message)
        {
            throw new CommandException(ExitCode.Error, $"{refusal.Message}. {survey.DescribeMissing(survey.Voters)}", refusal);
        }

        Say($"Member {added.Member.ID:x} added as {(AddsVoter ? "voter" : "learner")} to cluster {added.Header.ClusterId:x}");
        await SayHowToStartAsync(added.Member, added.Members, leaving);
        return added.Member;
    }

    private async Task SayHowToStartAsync(Member joining, IEnumerable<Member> members, Member? leaving)
    {
        string name = givenName.Length > 0 ? givenName : FreeName(leaving?.Name ?? old, members);
        if (Uri.TryCreate(peerUrls[0], UriKind.Absolute, out Uri? url) && url.Scheme == Uri.UriSchemeHttps && await HasOwnCaAsync())
        {
            Say(session.InAdvice("Get a token with `tenetctl token create`, and run this on the new machine, which must have no data:"));
            Say($"  tenet join TOKEN --name {Phrases.Argument(name, "NAME")} --host {url.IdnHost} --port {url.Port - 1}");
            return;
        }

        _steps.Line();
        MemberReports.WriteSettings(_steps, joining, members, name, string.Join(',', peerUrls));
        _steps.Line();
        Say("Start the new member with these settings and an empty data directory");
    }

    /// <summary>A member of such a cluster gets its certificates only by a join.</summary>
    private async Task<bool> HasOwnCaAsync()
    {
        try
        {
            return await _client.Invoker.UnaryAsync(ClientMethod.Of(Routes.PkiStatus), new PkiStatusRequest(), session.Bounded) is { Ca: not null };
        }
        catch (CallException)
        {
            return false;
        }
    }

    /// <summary>The name, or if another member has it, the same with another number.</summary>
    private static string FreeName(string name, IEnumerable<Member> members)
    {
        HashSet<string> taken = [.. members.Select(static member => member.Name)];
        string stem = name.TrimEnd("0123456789".ToCharArray());
        for (int number = 1; taken.Contains(name); number++)
            name = $"{stem}{number}";
        return name;
    }

    /// <summary>Waits until the new member has caught up, and promotes it if it is a learner.</summary>
    private async Task PromoteAsync(Member joining)
    {
        using ProgressLine progress = new(session.Console);
        while (true)
        {
            try
            {
                ClusterSurvey survey = await SurveyAsync(linearizable: false);
                Member? now = survey.Members.FirstOrDefault(member => member.ID == joining.ID);
                if (now is { IsLearner: false } && (joining.IsLearner || HasCaughtUp(survey, now, progress)))
                    return;
                if (now is null && (await SurveyAsync(linearizable: true)).Members.All(member => member.ID != joining.ID))
                    throw new CommandException(ExitCode.Error, "the new member has been removed");
                if (now is { IsLearner: true } && HasCaughtUp(survey, now, progress))
                {
                    MemberPromoteResponse promoted = await AtLeader(survey).UnaryAsync(ClusterMethods.MemberPromote, new MemberPromoteRequest { ID = joining.ID }, session.Bounded);
                    progress.Dispose();
                    Say($"Member {joining.ID:x} promoted in cluster {promoted.Header.ClusterId:x}");
                    return;
                }
            }
            catch (CallException refusal) when (refusal.Code is StatusCode.Unavailable or StatusCode.DeadlineExceeded || refusal.Message == EtcdErrors.LearnerNotReady.Message)
            {
                progress.Show(CallErrors.Text(refusal));
            }
            catch (CallException refusal) when (refusal.Message == EtcdErrors.MemberNotLearner.Message)
            {
                // The cluster's plan has promoted it first.
                return;
            }

            await Task.Delay(Pause, interrupted);
        }
    }

    /// <summary>A follower cannot pass on the promotion of a user that is named by a certificate.</summary>
    private ClientInvoker AtLeader(ClusterSurvey survey) =>
        survey.Members.FirstOrDefault(member => member.ID == survey.Leader) is { } leader && survey.AnswerOf(leader) is { } answer ? _client.Invoker.AtListed(answer.Url) : _client.Invoker;

    private static bool HasCaughtUp(ClusterSurvey survey, Member joining, ProgressLine progress)
    {
        if (survey.AnswerOf(joining) is not { } answer)
        {
            progress.Show(joining.ClientURLs.Count == 0 ? "waiting for the new member to start" : $"waiting for an answer from {TerminalText.Safe(string.Join(", ", joining.ClientURLs))}");
            return false;
        }

        // Without a status the leader decides: it refuses to promote a learner that is behind.
        if (answer.Status is not { } status || status.RaftAppliedIndex + LagMax >= survey.CommittedIndex)
            return true;
        progress.Show($"the new member has {status.RaftAppliedIndex:N0} of {survey.CommittedIndex:N0} entries");
        return false;
    }

    private async Task RemoveAsync(Member leaving, CancellationToken cancellation)
    {
        ClusterSurvey survey = await ShowWaitAsync(ClusterSurvey.TakeAsync(session, _client, _anonymous, linearizable: true).WaitAsync(cancellation));
        Member[] staying = [.. survey.Voters.Where(member => member.ID != leaving.ID)];
        survey.RequireQuorum(staying, $"the cluster without {ClusterSurvey.NameOf(leaving)}");
        MemberAnswer[] others = [.. staying.Select(survey.AnswerOf).OfType<MemberAnswer>()];
        if (survey.Leader == leaving.ID && survey.AnswerOf(leaving) is { } leader)
            await HandOverAsync(leader, others[0].MemberId);

        // The old member stops as soon as it is removed, and may be the only endpoint that the user has named.
        _client.Invoker.UseEndpoints([.. others.Select(static other => other.Url)]);

        // A follower may answer before the leader has applied the removal, and until then the leader drops the next change.
        ClientInvoker calls = survey.Leader == leaving.ID ? _client.Invoker : AtLeader(survey);
        MemberRemoveResponse removed = await MemberChanges.MakeAsync(calls, ClusterMethods.MemberRemove, new MemberRemoveRequest { ID = leaving.ID }, session.Bounded, cancellation);
        Say($"Member {leaving.ID:x} removed from cluster {removed.Header.ClusterId:x}");
    }

    /// <summary>Transfers the leadership before the removal. Otherwise the cluster would have no leader for an election timeout.</summary>
    private async Task HandOverAsync(MemberAnswer leader, ulong successor)
    {
        try
        {
            await _client.Invoker.AtListed(leader.Url).UnaryAsync(MaintenanceMethods.MoveLeader, new MoveLeaderRequest { TargetID = successor }, session.Bounded);
        }
        catch (CallException)
        {
            // The removal works without it.
        }
    }

    private void Say(string line)
    {
        _steps.Line(line);
        _steps.Flush();
    }
}
