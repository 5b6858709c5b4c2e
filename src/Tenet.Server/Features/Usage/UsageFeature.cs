using Tenet.Protocol.Calls;

namespace Tenet.Server.Features.Usage;

/// <summary>Says who uses the member, what takes its space, and when that runs out.</summary>
internal static class UsageFeature
{
    public static void AddTo(MemberCore core)
    {
        GrowthLoop growth = new(core.Local, core.Data, core.Space);
        core.Tasks.Disk.Add(growth);
        core.Findings.Add(growth);
        core.Findings.Add(new CallerRules(core.Local, core.Usage.Report));
        UsageMetrics.Register(core.Metrics, core.Usage, core.Data, core.Requests);
        GrowthMetrics.Register(core.Metrics, growth, core.Requests.Access);

        UsageService callers = new(core.Local.Log, core.Usage, core.Requests);
        SpaceService space = new(core.Local.Options, core.Usage.Budget, core.Data, core.Requests, growth, core.SpaceReports);
        core.Methods.Unary(Routes.Top, callers.Top);
        core.Methods.Unary(Routes.Disconnect, callers.Disconnect);
        core.Methods.Unary(Routes.Space, space.Space);
    }
}
