using System.Diagnostics;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Members;
using Tenet.Protocol.Calls;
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
    private readonly string[] _given;
    private readonly MemberSurvey<ArchiveAnswer> _survey;
    private readonly TaskCompletionSource<MemberListResponse?> _list = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _listing = Task.CompletedTask;

    private WriterSearch(Session session, Invocation calls)
    {
        (_session, _calls) = (session, calls);
        _given = [.. session.Addresses.Select(MemberCall.WithScheme)];
        _survey = new(AskAsync);
        _limit = TimeSpan.FromTicks(Math.Clamp(session.Bounded.Timeout.GetValueOrDefault().Ticks, 0, LimitMax.Ticks));
        _ended = CancellationTokenSource.CreateLinkedTokenSource(session.Cancellation);
        _ended.CancelAfter(_limit + Overtime);
    }

    /// <summary>How long slow endpoints are waited for while the search can go on without them.</summary>
    private TimeSpan Patience => _limit / 5;

    private CallOptions Remaining => new() { Timeout = TimeSpan.FromTicks(Math.Max(0, (_limit - Stopwatch.GetElapsedTime(_begun)).Ticks)) };

    private bool HasWriter => _survey.Answers.Any(static answer => answer.IsWriter);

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

    public async ValueTask DisposeAsync()
    {
        try
        {
            await _ended.CancelAsync();
            await Task.WhenAll(_listing, _survey.FinishAsync());
        }
        finally
        {
            foreach (Session one in _sessions.Values)
                await one.DisposeAsync();
            _ended.Dispose();
        }
    }

    private async Task<ArchiveSurvey> FindAsync()
    {
        _survey.Ask(_given);
        _listing = ListAsync([.. _sessions.Values]);

        await WaitForWriterAsync(_given, Task.WhenAll(PauseAsync(), _list.Task));
        MemberListResponse? list = HasWriter ? null : await _list.Task;
        await WaitForWriterAsync([.. _given, .. list?.Members.SelectMany(static member => member.ClientURLs) ?? []]);

        // A second writer may still answer, and the list has the names.
        Task pause = PauseAsync();
        await Task.WhenAny(_list.Task, pause);
        await _survey.CollectAsync(() => _survey.Urls, pause);
        ArchiveAnswer[] writers = await LeaderFirstAsync([.. _survey.Answers.Where(static answer => answer.IsWriter).DistinctBy(static answer => answer.MemberId)]);
        return new(_survey.Answers, writers, _list.Task.IsCompleted ? await _list.Task : null);
    }

    private Task PauseAsync() => Task.Delay(Patience, _ended.Token);

    private Task WaitForWriterAsync(string[] urls, Task? end = null) => _survey.CollectAsync(() => HasWriter ? [] : urls, end);

    private async Task<ArchiveAnswer> AskAsync(string endpoint)
    {
        MemberReply<BackupStatusResponse> reply = await MemberCall.TryAsync(_session, () =>
        {
            Session one = _sessions[endpoint] = _session.At(endpoint, _calls);
            return one.Calls.UnaryAsync(ClientMethod.Of(Routes.BackupStatus), new BackupStatusRequest(), Remaining, _ended.Token);
        });
        if (reply.Answer is not { } status || _given.Contains(endpoint))
            return ArchiveAnswer.Of(endpoint, reply);

        // A client URL such as localhost:2379 can lead somewhere else from here.
        ulong cluster = (await _list.Task)?.Header?.ClusterId ?? 0;
        return cluster == (status.Header?.ClusterId ?? 0) ? new(endpoint, status) : new(endpoint, Failure: "a member of another cluster answers there");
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
        => (await MemberCall.TryAsync(_session, () => one.Calls.UnaryAsync(method, request, Remaining, cancellation))).Answer;
}
