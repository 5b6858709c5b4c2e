using System.Diagnostics;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Usage;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Backups;

/// <summary>
/// Looks for the member that writes the archive: at the given endpoints, and then at the client URLs in the member list. Each address has its own
/// connection and login, so that one that is down holds up no other.
/// </summary>
internal sealed class WriterSearch : IAsyncDisposable
{
    /// <summary>Timers refuse much longer times.</summary>
    private static readonly TimeSpan LimitMax = TimeSpan.FromDays(1);

    /// <summary>The time in which a call that has reached its deadline can say why.</summary>
    private static readonly TimeSpan Overtime = TimeSpan.FromMilliseconds(250);

    private readonly long _begun = Stopwatch.GetTimestamp();
    private readonly Session _session;
    private readonly Invocation _calls;
    private readonly TimeSpan _limit;
    private readonly CancellationTokenSource _ended;
    private readonly Dictionary<string, Session> _sessions = [];
    private readonly OrderedDictionary<string, Task<ArchiveAnswer>> _questions = [];
    private readonly TaskCompletionSource<MemberListResponse?> _list = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _listing = Task.CompletedTask;

    private WriterSearch(Session session, Invocation calls)
    {
        (_session, _calls) = (session, calls);
        _limit = TimeSpan.FromTicks(Math.Clamp(session.Bounded.Timeout.GetValueOrDefault().Ticks, 0, LimitMax.Ticks));
        _ended = CancellationTokenSource.CreateLinkedTokenSource(session.Cancellation);
        _ended.CancelAfter(_limit + Overtime);
    }

    /// <summary>How long slow endpoints are waited for while the search can go on without them.</summary>
    private TimeSpan Patience => _limit / 5;

    private CallOptions Remaining => new() { Timeout = TimeSpan.FromTicks(Math.Max(0, (_limit - Stopwatch.GetElapsedTime(_begun)).Ticks)) };

    private IEnumerable<ArchiveAnswer> Answers => _questions.Values.Where(static question => question.IsCompletedSuccessfully).Select(static question => question.Result);

    private bool HasWriter => Answers.Any(static answer => answer.IsWriter);

    /// <summary>Searches within the command's timeout.</summary>
    /// <param name="session">Has the endpoints, the user and the files for TLS.</param>
    /// <param name="calls">Gets the warnings about failed calls.</param>
    public static async Task<ArchiveSurvey> RunAsync(Session session, Invocation calls)
    {
        await using WriterSearch search = new(session, calls);
        ArchiveSurvey survey = await search.FindAsync();
        session.Cancellation.ThrowIfCancellationRequested();
        return survey;
    }

    /// <summary>A password or token must not travel in the clear because a member has said so. Null if the URL may be asked.</summary>
    public static ArchiveAnswer? RefusalToAsk(string url, IEnumerable<string> givenEndpoints) =>
        givenEndpoints.All(UsesTls) && !UsesTls(url) ? new(url, Failure: "not asked, because it has no TLS") : null;

    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync();
        await Task.WhenAll([_listing, .. _questions.Values]);
        foreach (Session one in _sessions.Values)
            await one.DisposeAsync();
        _ended.Dispose();
    }

    /// <summary>Spells an endpoint as the member list does, so that it is not asked twice.</summary>
    public static string WithScheme(string endpoint) =>
        endpoint.Contains("://", StringComparison.Ordinal) || endpoint.StartsWith("unix", StringComparison.Ordinal) ? endpoint : "http://" + endpoint;

    private static bool UsesTls(string url) => url.StartsWith("https:", StringComparison.OrdinalIgnoreCase) || url.StartsWith("unixs:", StringComparison.OrdinalIgnoreCase);

    private async Task<ArchiveSurvey> FindAsync()
    {
        foreach (string endpoint in _session.Addresses.Select(WithScheme).Distinct())
            _questions[endpoint] = AskAsync(endpoint, cluster: null);
        _listing = ListAsync([.. _sessions.Values]);

        await WaitForWriterAsync(PauseAsync());
        await WaitForWriterAsync(_list.Task, evenIfAllAnswered: true);
        if (!HasWriter && await _list.Task is { } members)
            AskOthers(members);
        await WaitForWriterAsync(new TaskCompletionSource().Task);

        // A second writer may still answer, and the list has the names.
        await Task.WhenAny(Task.WhenAll([_list.Task, .. _questions.Values]), PauseAsync());
        ArchiveAnswer[] answers = [.. Answers];
        ArchiveAnswer[] writers = await LeaderFirstAsync([.. answers.Where(static answer => answer.IsWriter).DistinctBy(static answer => answer.MemberId)]);
        return new(answers, writers, _list.Task.IsCompleted ? await _list.Task : null);
    }

    private Task PauseAsync() => Task.Delay(Patience, _ended.Token);

    /// <summary>Waits until a writer has answered, <paramref name="end"/> has come, or all who were asked have answered.</summary>
    private async Task WaitForWriterAsync(Task end, bool evenIfAllAnswered = false)
    {
        while (true)
        {
            // Taken before the answers are looked at, so that none is missed.
            Task[] open = [.. _questions.Values.Where(static question => !question.IsCompleted)];
            if (HasWriter || end.IsCompleted || (open.Length == 0 && !evenIfAllAnswered))
                return;
            await Task.WhenAny([end, .. open]);
        }
    }

    private void AskOthers(MemberListResponse list)
    {
        foreach (string url in list.Members.SelectMany(static member => member.ClientURLs).Where(url => !_questions.ContainsKey(url)))
            _questions[url] = RefusalToAsk(url, _session.Addresses) is { } refusal ? Task.FromResult(refusal) : AskAsync(url, list.Header?.ClusterId ?? 0);
    }

    /// <param name="endpoint">The address.</param>
    /// <param name="cluster">The cluster whose member list has the address; null if the user gave it.</param>
    private async Task<ArchiveAnswer> AskAsync(string endpoint, ulong? cluster)
    {
        try
        {
            Session one = _sessions[endpoint] = _session.At(endpoint, _calls);
            BackupStatusResponse status = await one.Calls.UnaryAsync(ClientMethod.Of(Routes.BackupStatus), new BackupStatusRequest(), Remaining, _ended.Token);
            // A client URL such as localhost:2379 can lead somewhere else from here.
            return cluster is null || cluster == (status.Header?.ClusterId ?? 0) ? new(endpoint, status) : new(endpoint, Failure: "a member of another cluster answers there");
        }
        catch (CallException exception)
        {
            return new(endpoint, Failure: exception.Code == StatusCode.Unimplemented ? null : UsageErrors.Text(exception));
        }
        catch (CommandException malformed)
        {
            return new(endpoint, Failure: PrintedText.Sentence(malformed.Message));
        }
        catch (OperationCanceledException)
        {
            return new(endpoint, Failure: CallErrors.DeadlineExceeded);
        }
    }

    /// <summary>Takes the first list that arrives. It is not linearizable, because the archive matters most when there is no quorum.</summary>
    private async Task ListAsync(Session[] given)
    {
        try
        {
            await Task.WhenAll(given.Select(async one =>
            {
                if (await TryCallAsync(one, ClusterMethods.MemberList, new MemberListRequest(), _ended.Token) is { } list)
                    _list.TrySetResult(list);
            }));
        }
        finally
        {
            _list.TrySetResult(null);
        }
    }

    private async Task<ArchiveAnswer[]> LeaderFirstAsync(ArchiveAnswer[] writers)
    {
        if (writers.Length < 2)
            return writers;
        using CancellationTokenSource impatient = CancellationTokenSource.CreateLinkedTokenSource(_ended.Token);
        impatient.CancelAfter(Patience);
        StatusResponse?[] views = await Task.WhenAll(writers.Select(writer => TryCallAsync(_sessions[writer.Endpoint], MaintenanceMethods.Status, new StatusRequest(), impatient.Token)));
        // A former leader may still believe that it leads.
        ulong? leader = views.Where(static view => view is { Leader: not 0 }).MaxBy(static view => view!.RaftTerm)?.Leader;
        return [.. writers.OrderByDescending(writer => writer.MemberId == leader)];
    }

    private async Task<TResponse?> TryCallAsync<TRequest, TResponse>(Session one, ClientMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellation)
        where TRequest : class
        where TResponse : class
    {
        try
        {
            return await one.Calls.UnaryAsync(method, request, Remaining, cancellation);
        }
        catch (Exception exception) when (exception is CallException or OperationCanceledException)
        {
            return null;
        }
    }
}
