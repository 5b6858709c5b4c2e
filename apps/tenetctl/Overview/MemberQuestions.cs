using Google.Protobuf;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Members;
using Tenet.Ctl.Usage;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;
using Tenet.WebConsole.Health;

namespace Tenet.Ctl.Overview;

/// <summary>What an endpoint has said.</summary>
/// <param name="Url">The endpoint.</param>
/// <param name="Facts">All but its entry in the member list.</param>
/// <param name="Header">Who it is; null if it has not said so.</param>
/// <param name="Members">Null if it has not listed them.</param>
internal sealed record Sighting(string Url, SurveyedMember Facts, ResponseHeader? Header = null, IReadOnlyList<Member>? Members = null);

/// <summary>Asks one endpoint. Each call is made once, where the client would repeat it until its deadline. So a member that is down costs no time.</summary>
internal sealed class MemberQuestions(Session session, GlobalFlags globals)
{
    private static readonly string[] TellingMetrics = ["etcd_server_has_leader", "tenet_build_info", Levels.Metric];
    private static readonly string[] NamingLabels = ["caller=\"", "prefix=\""];

    /// <summary>Added for a call that reads the archive's store or the disk.</summary>
    private static readonly TimeSpan WorkTime = TimeSpan.FromSeconds(3);

    private readonly TimeSpan _limit = TimeSpan.FromSeconds(globals.CommandTimeout.IsGiven ? Math.Clamp(globals.CommandTimeout.Value.TotalSeconds, 0.001, 3_600) : 3);
    private string? _token;
    private string _withoutLogin = "it needs a user";

    /// <summary>Takes the first token that an endpoint gives. Without a quorum none does, and the questions go out without one.</summary>
    /// <exception cref="CommandLine.CommandException">The password is wrong.</exception>
    public async Task LogInAsync(IEnumerable<string> urls)
    {
        if (session.Calls.Credentials.TryGet(out _token))
            return;
        var logins = urls.Select(url => CallAsync(url, AuthMethods.Authenticate, session.Calls.Credentials.Login)).ToArray();
        await foreach (var login in Task.WhenEach(logins))
        {
            (AuthenticateResponse? answer, CallException? failure) = await login;
            _token = answer?.Token;
            if (failure is null || failure.Message == EtcdErrors.AuthNotEnabled.Message)
                return;
            UsageErrors.ThrowIfLoginFailed(failure);
            _withoutLogin = $"the login has failed: {GapOf(failure).Text}";
        }
    }

    public async Task<Sighting> AskAsync(string url)
    {
        (MemberReport? report, CallException? failure) = await CallAsync(url, ClientMethod.Of(Routes.Report), new ReportRequest());
        if (report is not null)
            return new(url, new SurveyedMember { Report = report, Status = report.Status, Archive = report.Archive }, report.Header, report.Members);
        SurveyGap gap = GapOf(failure!);
        if (gap.Kind == Gaps.Missing)
            return await AskOlderAsync(url);
        return new(url, new SurveyedMember { Gap = gap, Metrics = { gap.Kind == Gaps.Login ? await TellingMetricsAsync(url) : [] } });
    }

    /// <summary>Has a member try whether it could continue the archive.</summary>
    public async Task CheckTakeoverAsync(string url, SurveyedMember member, BackupCheck check)
    {
        (member.Takeover, CallException? failure) = await CallAsync(url, ClientMethod.Of(Routes.BackupStatus), new BackupStatusRequest { Check = check }, WorkTime);
        member.ArchiveGap = failure is null ? null : GapOf(failure);
    }

    /// <returns>What the member tells for a bundle, and why that is not all; empty if it is.</returns>
    public async Task<(MemberDetails Details, string Lack)> DetailsAsync(string? url, SurveyedMember member)
    {
        if (url is null || member.IsSilent() || member.Gap?.Kind == Gaps.Unclear)
            return (new(), member.Gap.Text);
        (MemberReport? report, CallException? failure) = await CallAsync(url, ClientMethod.Of(Routes.Report), new ReportRequest { WithDetails = true }, WorkTime);
        if (report is not null)
            return (report.Details, "");
        IEnumerable<string> metrics = (await MetricsAsync(url)).Where(static line => !NamingLabels.Any(label => line.Contains(label, StringComparison.Ordinal)));
        EventsResponse? events = (await CallAsync(url, ClientMethod.Of(Routes.Events), new EventsRequest())).Answer;
        return (new() { Metrics = string.Join('\n', metrics), Events = { events?.Events ?? [] } }, GapOf(failure!).Text);
    }

    private async Task<Sighting> AskOlderAsync(string url)
    {
        var listing = CallAsync(url, ClusterMethods.MemberList, new MemberListRequest());
        var archiving = CallAsync(url, ClientMethod.Of(Routes.BackupStatus), new BackupStatusRequest());
        var counting = CallAsync(url, ClientMethod.Of(Routes.Space), new SpaceRequest { Prefix = ByteString.CopyFrom(0, 0, 0, 0) });
        Task<IEnumerable<string>> metrics = TellingMetricsAsync(url);
        (StatusResponse? status, CallException? failure) = await CallAsync(url, MaintenanceMethods.Status, new StatusRequest());
        MemberListResponse? list = (await listing).Answer;
        SurveyedMember facts = new()
        {
            Status = status,
            Gap = failure is null ? null : GapOf(failure),
            Archive = (await archiving).Answer,
            ArchiveGap = (await archiving).Failure is { } refusal ? GapOf(refusal) : null,

            // Only root is told about the whole database.
            Space = (await counting).Answer is { DatabaseBytes: > 0 } space ? space : null,
            Metrics = { await metrics },
        };
        return new(url, facts, status?.Header ?? list?.Header, list?.Members);
    }

    private async Task<IEnumerable<string>> TellingMetricsAsync(string url) =>
        (await MetricsAsync(url)).Where(static line => TellingMetrics.Any(name => line.StartsWith(name, StringComparison.Ordinal)));

    /// <returns>Empty if the endpoint does not serve them.</returns>
    private async Task<string[]> MetricsAsync(string url)
    {
        try
        {
            using HttpClient http = PageClient.For(session.Outgoing, url, TlsFiles.Of(globals).Load(), _limit);
            return (await http.GetStringAsync("/metrics", session.Cancellation)).Split('\n');
        }
        catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException { InnerException: TimeoutException })
        {
            return [];
        }
    }

    private Task<MemberReply<TResponse>> CallAsync<TRequest, TResponse>(
        string url, ClientMethod<TRequest, TResponse> method, TRequest request, TimeSpan more = default)
        where TRequest : class
        where TResponse : class
        => MemberCall.TryAsync(session, () =>
        {
            Channel channel = session.Calls.At(url).Pool.All[0].Channel;
            return channel.UnaryAsync(method, request, new CallOptions { Timeout = _limit + more }, _token, session.Cancellation);
        });

    /// <summary>A member hangs up on such a client, and the failure often has no reason.</summary>
    private bool HasOwnCertificateExpired() => TlsFiles.Of(globals).Load()?.ClientCertificateContext?.TargetCertificate.NotAfter < TimeProvider.System.GetUtcNow();

    private SurveyGap GapOf(CallException failure)
    {
        string cause = failure.Message.Split("desc = \"transport: ") is [_, var quoted] ? quoted.TrimEnd('"') : failure.Message;
        (string kind, string text) = failure.Code switch
        {
            _ when failure.Message == EtcdErrors.UserNameIsEmpty.Message => (Gaps.Login, _withoutLogin),
            StatusCode.Unauthenticated => (Gaps.Login, "it does not know this login, so it may be cut off or stalled"),
            StatusCode.Unimplemented => (Gaps.Missing, "it runs etcd or an older Tenet"),
            StatusCode.PermissionDenied => (Gaps.Denied, "only root may see this"),
            _ when failure.Code == StatusCode.DeadlineExceeded || Says(CallErrors.DeadlineExceeded) || failure.GetBaseException() is TimeoutException => (Gaps.Silent, "no answer came in time"),
            StatusCode.Unavailable when !Says("dial ") && HasOwnCertificateExpired() => (Gaps.Expired, $"your client certificate {globals.Cert.Value} has expired"),
            StatusCode.Unavailable when !Says("certificate") && !Says("handshake") => (Gaps.Silent, Says("dial ") ? cause.Split(": ")[^1] : cause),
            _ => (Gaps.Unclear, cause),
        };
        return new SurveyGap { Kind = kind, Text = text };

        bool Says(string words) => cause.Contains(words, StringComparison.OrdinalIgnoreCase);
    }
}
