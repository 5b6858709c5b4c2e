using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Surveys;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Client.Backups;

/// <summary>
/// Looks for the member that writes the archive: at the given endpoints, and then at the client URLs in the member list. Each address has its own
/// connection, so that one that is down holds up no other.
/// </summary>
internal sealed class WriterSearch : IAsyncDisposable
{
    /// <summary>The time in which a call that has reached its deadline can say why.</summary>
    private static readonly TimeSpan Overtime = TimeSpan.FromMilliseconds(250);

    private readonly SurveyLink _link;
    private readonly Wording _words;
    private readonly long _begun;
    private readonly CancellationTokenSource _timer;
    private readonly CancellationTokenSource _ended;
    private readonly Dictionary<string, ClientInvoker> _members = [];
    private readonly string[] _given;
    private readonly MemberSurvey<ArchiveAnswer> _survey;
    private readonly TaskCompletionSource<MemberListResponse?> _list = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _listing = Task.CompletedTask;

    private WriterSearch(SurveyLink link, Wording words)
    {
        (_link, _words, _begun) = (link, words, link.Invoker.Time.GetTimestamp());
        _given = [.. link.Endpoints];
        _survey = new(AskAsync);
        _timer = link.After(link.Limit + Overtime);
        _ended = CancellationTokenSource.CreateLinkedTokenSource(link.Cancellation, _timer.Token);
    }

    /// <summary>How long slow endpoints are waited for while the search can go on without them.</summary>
    private TimeSpan GracePeriod => _link.Limit / 5;

    private CallOptions Remaining => new() { Timeout = TimeSpan.FromTicks(Math.Max(0, (_link.Limit - _link.Invoker.Time.GetElapsedTime(_begun)).Ticks)) };

    private bool HasWriter => _survey.Answers.Any(static answer => answer.IsWriter);

    /// <summary>Searches within the link's time limit.</summary>
    public static async Task<ArchiveSurvey> RunAsync(SurveyLink link, Wording words)
    {
        WriterSearch search = new(link, words);
        await using (search.ConfigureAwait(false))
        {
            ArchiveSurvey survey = await search.FindAsync().ConfigureAwait(false);
            link.Cancellation.ThrowIfCancellationRequested();
            return survey;
        }
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            await _ended.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll(_listing, _survey.FinishAsync()).ConfigureAwait(false);
        }
        finally
        {
            foreach (ClientInvoker one in _members.Values)
                await one.DisposeAsync().ConfigureAwait(false);
            _ended.Dispose();
            _timer.Dispose();
        }
    }

    private async Task<ArchiveSurvey> FindAsync()
    {
        _survey.Ask(_given);
        _listing = ListAsync([.. _members.Values]);

        await WaitForWriterAsync(_given, Task.WhenAll(PauseAsync(), _list.Task)).ConfigureAwait(false);
        MemberListResponse? list = HasWriter ? null : await _list.Task.ConfigureAwait(false);
        await WaitForWriterAsync([.. _given, .. list?.Members.SelectMany(static member => member.ClientURLs).Where(_link.MayAsk) ?? []]).ConfigureAwait(false);

        // A second writer may still answer, and the list has the names.
        Task pause = PauseAsync();
        await Task.WhenAny(_list.Task, pause).ConfigureAwait(false);
        await _survey.CollectAsync(() => _survey.Urls, pause).ConfigureAwait(false);
        ArchiveAnswer[] writers = await LeaderFirstAsync([.. _survey.Answers.Where(static answer => answer.IsWriter).DistinctBy(static answer => answer.MemberId)]).ConfigureAwait(false);
        return new(_survey.Answers, writers, _list.Task.IsCompleted ? await _list.Task.ConfigureAwait(false) : null, _words) { IsConfined = _link.IsConfined };
    }

    private Task PauseAsync() => Task.Delay(GracePeriod, _link.Invoker.Time, _ended.Token);

    private Task WaitForWriterAsync(string[] urls, Task? end = null) => _survey.CollectAsync(() => HasWriter ? [] : urls, end);

    private async Task<ArchiveAnswer> AskAsync(string endpoint)
    {
        MemberReply<BackupStatusResponse> reply = await MemberCall.TryAsync(
            () =>
            {
                _ = EndpointAddress.Parse(endpoint, hasTls: false);
                ClientInvoker one = _members[endpoint] = _link.Open(endpoint);
                return one.UnaryAsync(ClientMethod.Of(Routes.BackupStatus), new BackupStatusRequest(), Remaining, _ended.Token);
            },
            _link.Cancellation).ConfigureAwait(false);
        if (reply.Answer is not { } status || _given.Contains(endpoint))
            return ArchiveAnswer.Of(endpoint, reply, _words);

        // A client URL such as localhost:2379 can lead somewhere else from here.
        ulong cluster = (await _list.Task.ConfigureAwait(false))?.Header?.ClusterId ?? 0;
        return cluster == (status.Header?.ClusterId ?? 0) ? new(endpoint, status) : new(endpoint, Failure: "a member of another cluster answers there");
    }

    /// <summary>Takes the first list that arrives. It is not linearizable, because the archive matters most when there is no quorum.</summary>
    private async Task ListAsync(ClientInvoker[] given)
    {
        try
        {
            await Task.WhenAll(given.Select(async one =>
            {
                if (await TryCallAsync(one, ClusterMethods.MemberList, new MemberListRequest(), _ended.Token).ConfigureAwait(false) is { } list)
                    _list.TrySetResult(list);
            })).ConfigureAwait(false);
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
        using CancellationTokenSource timer = _link.After(GracePeriod);
        using CancellationTokenSource limited = CancellationTokenSource.CreateLinkedTokenSource(_ended.Token, timer.Token);
        StatusResponse?[] views = await Task.WhenAll(
            writers.Select(writer => TryCallAsync(_members[writer.Endpoint], MaintenanceMethods.Status, new StatusRequest(), limited.Token))).ConfigureAwait(false);
        // A former leader may still believe that it leads.
        ulong? leader = views.Where(static view => view is { Leader: not 0 }).MaxBy(static view => view!.RaftTerm)?.Leader;
        return [.. writers.OrderByDescending(writer => writer.MemberId == leader)];
    }

    private async Task<TResponse?> TryCallAsync<TRequest, TResponse>(ClientInvoker one, ClientMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellation)
        where TRequest : class
        where TResponse : class
        => (await MemberCall.TryAsync(() => one.UnaryAsync(method, request, Remaining, cancellation), _link.Cancellation).ConfigureAwait(false)).Answer;
}
