using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Members;
using Tenet.Ctl.Usage;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Backups;

/// <summary>
/// Asks every member whether it could continue the archive. The first round finds the members and their keys; in the second, each judges itself. All calls use
/// the login at the writer, because a learner takes none.
/// </summary>
internal sealed class TakeoverSurvey(Session session, Session atWriter, ArchiveSurvey search)
{
    /// <summary>Adds the members' answers to a search that has found a writer.</summary>
    public static async Task<ArchiveSurvey> RunAsync(Session session, Invocation calls, ArchiveSurvey search)
    {
        await using Session atWriter = session.At(search.Writers[0].Endpoint, calls);
        MemberListResponse list;
        try
        {
            // The search's list may be that of a member that lags behind.
            list = await atWriter.TryCallAsync(ClusterMethods.MemberList, new MemberListRequest(), atWriter.Bounded);
        }
        catch (CallException failure)
        {
            return search with { Doubts = [$"cannot tell which members there are ({UsageErrors.Text(failure)})"] };
        }

        return await new TakeoverSurvey(session, atWriter, search with { List = list }).AskAllAsync();
    }

    private static string? ObstacleOf(ArchiveAnswer answer) => answer.Status?.Obstacle is [_, ..] obstacle ? PrintedText.Sentence(obstacle) : null;

    private static string? DoubtOf(ArchiveAnswer answer) => answer switch
    {
        { Status.IsChecked: true } => null,
        { Status: not null } => "it runs an older Tenet, which cannot check that. Upgrade it",
        { Failure: null } => $"etcd, an older Tenet or a gRPC proxy answers at {PrintedText.Name(answer.Endpoint)}. etcd writes no archive; run a current Tenet there",
        { Endpoint: "" } => answer.Failure,
        _ => $"{PrintedText.Name(answer.Endpoint)} ({answer.Failure}). Check that it runs, or add an address that reaches it to --endpoints",
    };

    private async Task<ArchiveSurvey> AskAllAsync()
    {
        Member[] members = [.. search.List!.Members.OrderBy(static member => member.Name, StringComparer.Ordinal)];
        ArchiveAnswer[] found = await Task.WhenAll(members.Select(FindAsync));
        BackupCheck check = new()
        {
            Objects = { search.Writers[0].Status!.LastObjects },
            KeyIds = { found.Select(static answer => answer.Status?.KeyId ?? "").Where(static id => id.Length > 0).Distinct() },
        };
        ArchiveAnswer[] answers = await Task.WhenAll(members.Zip(found, CheckAsync));
        return search with
        {
            Writers = [.. search.Writers.Concat(found.Where(static answer => answer.IsWriter)).DistinctBy(static answer => answer.MemberId)],
            Obstacles = [.. Said(ObstacleOf).Select(static one => $"{one.Name} could not continue the archive: {one.Text}")],
            Doubts = [.. Said(DoubtOf).Select(static one => $"cannot tell whether {one.Name} could continue the archive: {one.Text}")],
        };

        Task<ArchiveAnswer> CheckAsync(Member member, ArchiveAnswer first) =>
            first.Status is null ? Task.FromResult(first) : AskAsync(member, first.Endpoint, check, atWriter.Cancellation);

        IEnumerable<(string Name, string? Text)> Said(Func<ArchiveAnswer, string?> textOf) =>
            members.Zip(answers, (member, answer) => (Name: ArchiveSurvey.NameOf(member), Text: textOf(answer))).Where(static one => one.Text is not null);
    }

    /// <summary>The address at which a member has answered comes first: behind a forwarded port, its client URLs lead elsewhere.</summary>
    private async Task<ArchiveAnswer> FindAsync(Member member)
    {
        string[] known = [.. search.Answers.Where(answer => answer.MemberId == member.ID).Select(static answer => answer.Endpoint)];
        ArchiveAnswer? again = await FirstAsync(member, known);
        if (again?.Status is not null)
            return again;
        return await FirstAsync(member, member.ClientURLs.Except(known)) ?? again ?? new("", Failure: "it has been added, and has not started. Start it, or remove it");
    }

    /// <summary>Takes the first address at which the member answers, or else the first failure. Null if there is no address.</summary>
    private async Task<ArchiveAnswer?> FirstAsync(Member member, IEnumerable<string> urls)
    {
        using CancellationTokenSource isFound = CancellationTokenSource.CreateLinkedTokenSource(atWriter.Cancellation);
        MemberSurvey<ArchiveAnswer> survey = new(url => AskAsync(member, url, check: null, isFound.Token));
        await survey.CollectAsync(() => Found() is null ? urls : []);
        await isFound.CancelAsync();
        await survey.FinishAsync();
        return Found() ?? survey.Answers.ElementAtOrDefault(0);

        ArchiveAnswer? Found() => survey.Answers.FirstOrDefault(static answer => answer.Status is not null);
    }

    private async Task<ArchiveAnswer> AskAsync(Member member, string url, BackupCheck? check, CancellationToken cancellation)
    {
        MemberReply<BackupStatusResponse> reply = await MemberCall.TryAsync(
            session, () => atWriter.Calls.At(url).UnaryAsync(ClientMethod.Of(Routes.BackupStatus), new BackupStatusRequest { Check = check }, atWriter.Bounded, cancellation));
        if (reply.Answer is not { } status)
            return ArchiveAnswer.Of(url, reply);
        bool isMember = status.Header?.MemberId == member.ID && status.Header.ClusterId == search.List!.Header?.ClusterId;
        return isMember ? new(url, status) : new(url, Failure: "another member answers there");
    }
}
