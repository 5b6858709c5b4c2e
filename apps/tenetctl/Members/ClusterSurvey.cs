using System.Collections.Concurrent;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Surveys;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Findings;

namespace Tenet.Ctl.Members;

/// <summary>The members of a cluster, and the status of each one that answers.</summary>
internal sealed class ClusterSurvey
{
    private readonly Dictionary<ulong, MemberAnswer> _answers = [];
    private readonly ConcurrentDictionary<string, CallException> _failures = new();
    private readonly ConcurrentBag<string> _withoutTls = [];

    private ClusterSurvey(MemberListResponse list) => List = list;

    public MemberListResponse List { get; }

    public IEnumerable<Member> Members => List.Members;

    public IEnumerable<Member> Voters => Members.Where(static member => !member.IsLearner);

    /// <summary>The leader; 0 if no member reports one.</summary>
    public ulong Leader => _answers.Values.Select(static answer => answer.Status?.Leader ?? 0).FirstOrDefault(static leader => leader != 0);

    /// <summary>The newest entry that a member knows to be committed.</summary>
    public ulong CommittedIndex => _answers.Values.Max(static answer => answer.Status?.RaftIndex) ?? 0;

    /// <summary>Asks for the members, and then each of them, at its client URLs and at the session's endpoints.</summary>
    /// <param name="session">The session.</param>
    /// <param name="client">A client for the cluster that writes no warnings.</param>
    /// <param name="anonymous">The same without a user, for learners: they do not know the tokens that other members have issued.</param>
    /// <param name="linearizable">True for the members that the cluster agrees on, false for those that any member knows.</param>
    /// <exception cref="CallException">The list of members could not be read.</exception>
    public static async Task<ClusterSurvey> TakeAsync(Session session, TenetClient client, TenetClient anonymous, bool linearizable)
    {
        ClusterSurvey survey = new(await client.Invoker.UnaryAsync(ClusterMethods.MemberList, new MemberListRequest { Linearizable = linearizable }, session.Bounded));
        MemberSurvey<MemberAnswer?> statuses = new(url => survey.AskAsync(session, client, anonymous, url));
        await statuses.CollectAsync(() => survey.Members.SelectMany(static member => member.ClientURLs).Concat(session.Addresses));
        foreach (MemberAnswer answer in statuses.Answers.OfType<MemberAnswer>())
            survey._answers.TryAdd(answer.MemberId, answer);
        return survey;
    }

    /// <summary>The answer of a member; null if it gave none, or does not know the leader that others name.</summary>
    public MemberAnswer? AnswerOf(Member member) =>
        _answers.GetValueOrDefault(member.ID) is { } answer && (answer.Status is not { Leader: 0 } || Leader == 0) ? answer : null;

    /// <summary>The answer of a member, also if it knows no leader.</summary>
    public MemberAnswer? AnyAnswerOf(Member member) => _answers.GetValueOrDefault(member.ID);

    /// <summary>Why the call to a client URL of a member failed; null if none did.</summary>
    public CallException? FailureOf(Member member) => member.ClientURLs.Select(_failures.GetValueOrDefault).FirstOrDefault(static failure => failure is not null);

    /// <summary>What to do if a member runs, but only at a client URL without TLS; otherwise null.</summary>
    public string? TlsAdviceFor(Member member) => AnyAnswerOf(member) is null && member.ClientURLs.FirstOrDefault(_withoutTls.Contains) is { } url
        ? $"{NameOf(member)} answers only without TLS, unlike the endpoints. To allow logins without TLS, add {TerminalText.Safe(Phrases.WithoutUrlSecrets(url))} to --endpoints"
        : null;

    /// <summary>Refuses a change after which fewer than a majority of the voters would answer.</summary>
    /// <param name="voters">The voters after the change.</param>
    /// <param name="change">The change, as the start of the message "… needs N healthy voting members".</param>
    /// <exception cref="CommandException">Too few answer. The message names the others.</exception>
    public void RequireQuorum(IEnumerable<Member> voters, string change)
    {
        Member[] all = [.. voters];
        int healthy = all.Count(member => AnswerOf(member) is not null);
        int quorum = (all.Length / 2) + 1;
        if (healthy < quorum)
            throw new CommandException(ExitCode.Error, $"{change} needs {quorum} healthy voting members of {all.Length}, and has {healthy}. {DescribeMissing(all)}");
    }

    /// <summary>Lists the members that do not answer, with their client URLs.</summary>
    public string DescribeMissing(IEnumerable<Member> members)
    {
        string missing = string.Join(", ", members.Where(member => AnswerOf(member) is null).Select(static member =>
            $"{NameOf(member)} ({TerminalText.Safe(string.Join(", ", member.ClientURLs.Select(Phrases.WithoutUrlSecrets).DefaultIfEmpty("not started")))})"));
        return missing.Length > 0 ? $"No answer from {missing}" : "All members answer";
    }

    /// <summary>The name of a member, or its ID if it has not started yet.</summary>
    public static string NameOf(Member member) => TerminalText.Safe(member.Name.Length > 0 ? member.Name : member.ID.ToString("x"));

    private async Task<MemberAnswer?> AskAsync(Session session, TenetClient client, TenetClient anonymous, string url)
    {
        Member? owner = Members.FirstOrDefault(member => member.ClientURLs.Contains(url));
        bool endangersLogin = client.Invoker.ExposesLogin(url);
        ClientInvoker calls = (owner is { IsLearner: true } || endangersLogin ? anonymous : client).Invoker;
        MemberReply<StatusResponse> reply = await MemberCall.TryAsync(
            () => calls.AtListed(url).UnaryAsync(MaintenanceMethods.Status, new StatusRequest(), session.Bounded), session.Cancellation);
        bool wantsLogin = reply.Failure?.Message == EtcdErrors.UserNameIsEmpty.Message;

        // Commands go on with their login at the URL that has answered. So this call has only shown that the member runs.
        if (endangersLogin && (reply.Answer is not null || wantsLogin))
        {
            _withoutTls.Add(url);
            return null;
        }

        if (reply.Answer is { } status)
            return new(status.Header.MemberId, url, status);
        if (owner is { IsLearner: true } && wantsLogin)
            return new(owner.ID, url, null);
        if (reply.UrlFault == UrlFault.None)
            _failures[url] = reply.Failure!;
        return null;
    }
}

/// <summary>A member's answer to a status request.</summary>
/// <param name="MemberId">The member.</param>
/// <param name="Url">The address at which it answers.</param>
/// <param name="Status">Its status; null if it is a learner that refuses requests without a user.</param>
internal sealed record MemberAnswer(ulong MemberId, string Url, StatusResponse? Status);
