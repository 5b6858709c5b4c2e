using System.Buffers;
using System.Text;
using Tenet.Foundation;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Findings;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.State.Auth;
using Tenet.State.Members;

namespace Tenet.Server.Services;

/// <summary>tenetpb.Status: the member's findings, with the facts that <c>tenetctl status</c> shows beside them.</summary>
internal sealed class StatusService(
    LocalMember member, MemberFindings findings, MemberStore members, MemberRequests requests, MaintenanceService maintenance, EventsService events)
{
    /// <summary>A member that is well applies a new login within this time. One that is cut off or stalled never does.</summary>
    private static readonly TimeSpan LoginDelayMax = TimeSpan.FromSeconds(1);

    /// <summary>The flags that are set, without secrets. The host sets them before the first call.</summary>
    public IReadOnlyList<string> Settings { get; set; } = [];

    public async ValueTask<MemberReport> Report(ReportRequest request, CallContext context)
    {
        AuthIdentity who = await IdentifyAsync(context);
        requests.Access.Check(request.WithDetails ? Right.Root : Routes.Report.Right, who).ThrowIfRefused();
        bool isRoot = requests.Access.Check(Right.Root, who) is null;
        MemberReport report = new()
        {
            Header = requests.Headers.New(),
            NowUnixNanos = UnixNanos.Of(member.Clock.GetUtcNow()),
            Version = ProductVersion.Text,
            Commit = ProductVersion.Commit,
            Status = maintenance.StatusFromMemory(),
            Members = { members.Current.Members.Select(ClusterService.Listed) },
            IsRestricted = !isRoot,
            Details = request.WithDetails ? await DetailsAsync(context) : null,
        };
        findings.Describe(report);
        return report;
    }

    private async ValueTask<AuthIdentity> IdentifyAsync(CallContext context)
    {
        if (Authorization.TokenOf(context) is not { } token)
            return await requests.Access.IdentifyAsync(context);
        using Deadline deadline = new(member.Clock, LoginDelayMax, context.Cancellation, member.StoppingToken);
        try
        {
            return await requests.Access.IdentifyAsync(token, context.Account, deadline.Token);
        }
        catch (OperationCanceledException)
        {
            throw EtcdErrors.InvalidAuthToken.ToException();
        }
    }

    private async ValueTask<MemberDetails> DetailsAsync(CallContext context)
    {
        ArrayBufferWriter<byte> page = new();
        member.Metrics.Registry.WritePage(page, hidesNames: true);
        EventsResponse recent = await events.Events(new EventsRequest(), context);
        return new MemberDetails { Settings = { Settings }, Metrics = Encoding.UTF8.GetString(page.WrittenSpan), Events = { recent.Events } };
    }
}
