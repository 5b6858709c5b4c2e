using Google.Protobuf;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Routing;
using Tenet.Client.Surveys;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Client.Health;

/// <summary>What an endpoint has said.</summary>
/// <param name="Url">The endpoint.</param>
/// <param name="Facts">All but its entry in the member list.</param>
/// <param name="Header">Who it is; null if it has not said so.</param>
/// <param name="Members">Null if it has not listed them.</param>
internal sealed record Sighting(string Url, SurveyedMember Facts, ResponseHeader? Header = null, IReadOnlyList<Member>? Members = null);

/// <summary>Asks one endpoint. Each call is made once, where the client would repeat it until its deadline. So a member that is down costs no time.</summary>
internal sealed class MemberQuestions(SurveyLink link)
{
    private static readonly string[] TellingMetrics = ["etcd_server_has_leader", "tenet_build_info", Levels.Metric];
    private static readonly string[] NamingLabels = ["caller=\"", "prefix=\""];

    /// <summary>Added for a call that reads the archive's store or the disk.</summary>
    private static readonly TimeSpan WorkTime = TimeSpan.FromSeconds(3);

    private string? _token;
    private volatile bool _isTokenRefused;
    private string _withoutLogin = "it needs a user";

    /// <summary>True if a member has refused the token, and a new one may pass.</summary>
    public bool IsTokenRefused => _isTokenRefused;

    private Credentials Credentials => link.Invoker.Credentials;

    /// <summary>False if the client has to log in first.</summary>
    public bool TakeKnownToken() => Credentials.TryGet(out _token);

    /// <summary>Takes the first token that an endpoint gives, also for the client. Without a quorum none does, and the questions go out as before.</summary>
    /// <returns>True if the login has succeeded.</returns>
    /// <exception cref="AccessDeniedException">The password is wrong.</exception>
    public async Task<bool> LogInAsync(IEnumerable<string> urls)
    {
        if (!Credentials.CanRefresh)
            return false;
        List<Task<MemberReply<AuthenticateResponse>>> logins = [.. urls.Select(url => CallAsync(url, AuthMethods.Authenticate, Credentials.Login, withToken: false))];
        while (logins.Count > 0)
        {
            Task<MemberReply<AuthenticateResponse>> login = await Task.WhenAny(logins).ConfigureAwait(false);
            logins.Remove(login);
            (AuthenticateResponse? answer, CallException? failure) = await login.ConfigureAwait(false);
            if (failure is null || failure.Reason == Reason.AuthNotEnabled)
            {
                Credentials.Accept(_token = answer?.Token);
                return true;
            }

            if (failure.Reason == Reason.LoginFailed)
                throw FailureKinds.Typed(failure);
            _withoutLogin = $"the login has failed: {GapOf(failure).Text}";
        }

        return false;
    }

    public async Task<Sighting> AskAsync(string url)
    {
        (MemberReport? report, CallException? failure) = await CallAsync(url, ClientMethod.Of(Routes.Report), new ReportRequest()).ConfigureAwait(false);
        if (report is not null)
            return new(url, new SurveyedMember { Report = report, Status = report.Status, Archive = report.Archive }, report.Header, report.Members);
        SurveyGap gap = GapOf(failure!);
        if (gap.Kind == Gaps.Missing)
            return await AskOlderAsync(url).ConfigureAwait(false);
        return new(url, new SurveyedMember { Gap = gap, Metrics = { gap.Kind == Gaps.Login ? await TellingMetricsAsync(url).ConfigureAwait(false) : [] } });
    }

    /// <summary>Has a member try whether it could continue the archive.</summary>
    public async Task CheckTakeoverAsync(string url, SurveyedMember member, BackupCheck check)
    {
        (member.Takeover, CallException? failure) = await CallAsync(url, ClientMethod.Of(Routes.BackupStatus), new BackupStatusRequest { Check = check }, WorkTime).ConfigureAwait(false);
        member.ArchiveGap = failure is null ? null : GapOf(failure);
    }

    /// <returns>What the member tells for a bundle, and why that is not all; empty if it is.</returns>
    public async Task<(MemberDetails Details, string Lack)> DetailsAsync(string? url, SurveyedMember member)
    {
        if (url is null || member.IsSilent() || member.Gap?.Kind == Gaps.Unclear)
            return (new(), member.Gap.Text);
        (MemberReport? report, CallException? failure) = await CallAsync(url, ClientMethod.Of(Routes.Report), new ReportRequest { WithDetails = true }, WorkTime).ConfigureAwait(false);
        if (report is not null)
            return (report.Details, "");
        IEnumerable<string> metrics = (await MetricsAsync(url).ConfigureAwait(false)).Where(static line => !NamingLabels.Any(label => line.Contains(label, StringComparison.Ordinal)));
        EventsResponse? events = (await CallAsync(url, ClientMethod.Of(Routes.Events), new EventsRequest()).ConfigureAwait(false)).Answer;
        return (new() { Metrics = string.Join('\n', metrics), Events = { events?.Events ?? [] } }, GapOf(failure!).Text);
    }

    private async Task<Sighting> AskOlderAsync(string url)
    {
        var listing = CallAsync(url, ClusterMethods.MemberList, new MemberListRequest());
        var archiving = CallAsync(url, ClientMethod.Of(Routes.BackupStatus), new BackupStatusRequest());
        var counting = CallAsync(url, ClientMethod.Of(Routes.Space), new SpaceRequest { Prefix = ByteString.CopyFrom(0, 0, 0, 0) });
        Task<IEnumerable<string>> metrics = TellingMetricsAsync(url);
        (StatusResponse? status, CallException? failure) = await CallAsync(url, MaintenanceMethods.Status, new StatusRequest()).ConfigureAwait(false);
        MemberListResponse? list = (await listing.ConfigureAwait(false)).Answer;
        SurveyedMember facts = new()
        {
            Status = status,
            Gap = failure is null ? null : GapOf(failure),
            Archive = (await archiving.ConfigureAwait(false)).Answer,
            ArchiveGap = (await archiving.ConfigureAwait(false)).Failure is { } refusal ? GapOf(refusal) : null,

            // Only root is told about the whole database.
            Space = (await counting.ConfigureAwait(false)).Answer is { DatabaseBytes: > 0 } space ? space : null,
            Metrics = { await metrics.ConfigureAwait(false) },
        };
        return new(url, facts, status?.Header ?? list?.Header, list?.Members);
    }

    private async Task<IEnumerable<string>> TellingMetricsAsync(string url) =>
        (await MetricsAsync(url).ConfigureAwait(false)).Where(static line => TellingMetrics.Any(name => line.StartsWith(name, StringComparison.Ordinal)));

    /// <returns>Empty if the endpoint does not serve them.</returns>
    private async Task<string[]> MetricsAsync(string url)
    {
        using CancellationTokenSource timer = link.After(link.Limit);
        using CancellationTokenSource ended = CancellationTokenSource.CreateLinkedTokenSource(link.Cancellation, timer.Token);
        try
        {
            using HttpClient http = PageClient.For(link.Named(url), link.Invoker.Channels with { DialTimeout = link.Limit }, Timeout.InfiniteTimeSpan);
            return (await http.GetStringAsync("/metrics", ended.Token).ConfigureAwait(false)).Split('\n');
        }
        catch (Exception failure) when (failure is HttpRequestException || (failure is OperationCanceledException && !link.Cancellation.IsCancellationRequested))
        {
            return [];
        }
    }

    private async Task<MemberReply<TResponse>> CallAsync<TRequest, TResponse>(
        string url, ClientMethod<TRequest, TResponse> method, TRequest request, TimeSpan more = default, bool withToken = true)
        where TRequest : class
        where TResponse : class
    {
        CallOptions options = new() { Timeout = link.Limit + more };
        MemberReply<TResponse> reply = await MemberCall.TryAsync(
            () => link.Invoker.AtListed(link.Named(url)).Pool.All[0].Channel.UnaryAsync(method, request, options, withToken ? _token : null, link.Cancellation),
            link.Cancellation).ConfigureAwait(false);
        if (reply.Failure is { } failure && Credentials.IsRefusal(failure))
            _isTokenRefused = true;
        return reply;
    }

    private static bool HasTimedOut(CallException failure) => Reasons.NamesTimeout(failure) || failure.GetBaseException() is TimeoutException;

    private SurveyGap GapOf(CallException failure)
    {
        string cause = failure.Fault?.Cause ?? failure.Message;
        (string kind, string text) = failure.Code switch
        {
            _ when failure.Reason == Reason.NoUser => (Gaps.Login, _withoutLogin),
            StatusCode.Unauthenticated => (Gaps.Login, "it does not know this login, so it may be cut off or stalled"),
            StatusCode.Unimplemented => (Gaps.Missing, "it runs etcd or an older Tenet"),
            StatusCode.PermissionDenied => (Gaps.Denied, "only root may see this"),
            _ when failure is PlainLoginException plain => (Gaps.Unclear, PlainLoginException.Text(plain.Url, "--endpoints")),
            _ when failure.Code == StatusCode.DeadlineExceeded || HasTimedOut(failure) => (Gaps.Silent, "no answer came in time"),
            StatusCode.Unavailable when failure.Fault?.Kind == FaultKind.ExpiredClient => (Gaps.Expired, cause),

            // A proxy in front of a member that is down closes a connection as a port with TLS does.
            StatusCode.Unavailable when failure.Fault?.Kind is null or FaultKind.NoServer or FaultKind.WantsTls => (Gaps.Silent, cause),
            _ => (Gaps.Unclear, cause),
        };
        return new SurveyGap { Kind = kind, Text = text };
    }
}
