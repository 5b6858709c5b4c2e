using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Surveys;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Client.Backups;

/// <summary>
/// Asks every member whether it could continue the archive. The first round finds the members and their keys; in the second, each judges itself. All calls use
/// the login at the writer, because a learner takes none.
/// </summary>
internal sealed class TakeoverSurvey(SurveyLink link, ClientInvoker atWriter, ArchiveSurvey search)
{
    /// <summary>Searches the writer, and adds the members' answers if there is one.</summary>
    public static async Task<ArchiveSurvey> RunAsync(SurveyLink link, Wording words)
    {
        ArchiveSurvey search = await WriterSearch.RunAsync(link, words).ConfigureAwait(false);
        if (search.Writers.Count == 0)
            return search;
        ClientInvoker atWriter = link.Open(search.Writers[0].Endpoint);
        await using (atWriter.ConfigureAwait(false))
            return await RunAsync(link, atWriter, search).ConfigureAwait(false);
    }

    private static async Task<ArchiveSurvey> RunAsync(SurveyLink link, ClientInvoker atWriter, ArchiveSurvey search)
    {
        MemberListResponse list;
        try
        {
            // The search's list may be that of a member that lags behind.
            list = await atWriter.UnaryAsync(ClusterMethods.MemberList, new MemberListRequest(), link.Bounded, link.Cancellation).ConfigureAwait(false);
        }
        catch (CallException failure)
        {
            return search with { Doubts = [$"cannot tell which members there are ({search.Words.Failure(failure)})"] };
        }

        return await new TakeoverSurvey(link, atWriter, search with { List = list }).AskAllAsync().ConfigureAwait(false);
    }

    private string? ObstacleOf(ArchiveAnswer answer) => answer.Status?.Obstacle is [_, ..] obstacle ? search.Words.Sentence(obstacle) : null;

    private string? DoubtOf(ArchiveAnswer answer) => answer switch
    {
        { Status.IsChecked: true } => null,
        { Status: not null } => "it runs an older Tenet, which cannot check that. Upgrade it",
        { Failure: null } => $"etcd, an older Tenet or a gRPC proxy answers at {search.Words.Name(answer.Endpoint)}. etcd writes no archive; run a current Tenet there",
        { Endpoint: "" } => answer.Failure,
        _ => $"{search.Words.Name(answer.Endpoint)} ({answer.Failure}). Check that it runs, or add an address that reaches it to --endpoints",
    };

    private async Task<ArchiveSurvey> AskAllAsync()
    {
        Member[] members = [.. search.List!.Members.OrderBy(static member => member.Name, StringComparer.Ordinal)];
        ArchiveAnswer[] found = await Task.WhenAll(members.Select(FindAsync)).ConfigureAwait(false);
        BackupCheck check = new()
        {
            Objects = { search.Writers[0].Status!.LastObjects },
            KeyIds = { found.Select(static answer => answer.Status?.KeyId ?? "").Where(static id => id.Length > 0).Distinct() },
        };
        ArchiveAnswer[] answers = await Task.WhenAll(members.Zip(found, CheckAsync)).ConfigureAwait(false);
        return search with
        {
            Writers = [.. search.Writers.Concat(found.Where(static answer => answer.IsWriter)).DistinctBy(static answer => answer.MemberId)],
            Obstacles = [.. Said(ObstacleOf).Select(static one => $"{one.Name} could not continue the archive: {one.Text}")],
            Doubts = [.. Said(DoubtOf).Select(static one => $"cannot tell whether {one.Name} could continue the archive: {one.Text}")],
        };

        Task<ArchiveAnswer> CheckAsync(Member member, ArchiveAnswer first) =>
            first.Status is null ? Task.FromResult(first) : AskAsync(member, first.Endpoint, check, link.Cancellation);

        IEnumerable<(string Name, string? Text)> Said(Func<ArchiveAnswer, string?> textOf) =>
            members.Zip(answers, (member, answer) => (Name: search.NameOf(member), Text: textOf(answer))).Where(static one => one.Text is not null);
    }

    /// <summary>The address at which a member has answered comes first: behind a forwarded port, its client URLs lead elsewhere.</summary>
    private async Task<ArchiveAnswer> FindAsync(Member member)
    {
        string[] known = [.. search.Answers.Where(answer => answer.MemberId == member.ID).Select(static answer => answer.Endpoint)];
        ArchiveAnswer? again = await FirstAsync(member, known).ConfigureAwait(false);
        if (again?.Status is not null)
            return again;
        return await FirstAsync(member, member.ClientURLs.Except(known).Where(link.MayAsk)).ConfigureAwait(false)
            ?? again
            ?? new("", Failure: search.HasStarted(member) ? SurveyLink.OutOfReach : "it has been added, and has not started. Start it, or remove it");
    }

    /// <summary>Takes the first address at which the member answers, or else the first failure. Null if there is no address.</summary>
    private async Task<ArchiveAnswer?> FirstAsync(Member member, IEnumerable<string> urls)
    {
        using CancellationTokenSource isFound = CancellationTokenSource.CreateLinkedTokenSource(link.Cancellation);
        MemberSurvey<ArchiveAnswer> survey = new(url => AskAsync(member, url, check: null, isFound.Token));
        await survey.CollectAsync(() => Found() is null ? urls : []).ConfigureAwait(false);
        await isFound.CancelAsync().ConfigureAwait(false);
        await survey.FinishAsync().ConfigureAwait(false);
        return Found() ?? survey.Answers.ElementAtOrDefault(0);

        ArchiveAnswer? Found() => survey.Answers.FirstOrDefault(static answer => answer.Status is not null);
    }

    private async Task<ArchiveAnswer> AskAsync(Member member, string url, BackupCheck? check, CancellationToken cancellation)
    {
        MemberReply<BackupStatusResponse> reply = await MemberCall.TryAsync(
            () => atWriter.AtListed(link.Named(url)).UnaryAsync(ClientMethod.Of(Routes.BackupStatus), new BackupStatusRequest { Check = check }, link.Bounded, cancellation),
            link.Cancellation).ConfigureAwait(false);
        if (reply.Answer is not { } status)
            return ArchiveAnswer.Of(url, reply, search.Words);
        bool isMember = status.Header?.MemberId == member.ID && status.Header.ClusterId == search.List!.Header?.ClusterId;
        if (isMember)
            return new(url, status);
        return link.IsConfined ? new("", Failure: SurveyLink.OutOfReach) : new(url, Failure: "another member answers there");
    }
}
