namespace Tenet.Server.Features.Sites;

/// <summary>A standby on another site: its lag, and what is left of the former cluster after a take-over.</summary>
internal static class SitesFeature
{
    /// <returns>Null without <c>--standby</c>.</returns>
    public static Standby? AddTo(MemberCore core)
    {
        Standby? standby = core.Local.Options.IsStandby ? new(core.Local, core.Environment, core.State, core.Healing, core.Data.Members, core.Requests.Reads) : null;
        core.Metrics.Gauge(
            "tenet_standby_lag_seconds", "Age of the newest state that this standby is known to have; +Inf if it cannot tell, and 0 on other members.", () => standby?.LagSeconds ?? 0);
        if (standby is null)
            return null;
        core.Hooks.OtherForks = () => standby.FormerMembers;
        core.Findings.Add(new StandbyRules(core.Local.Options.Name, standby));
        core.Tasks.Disk.Repeat(standby.Saving);
        core.Tasks.Disk.Repeat(standby.Asking);
        return standby;
    }
}
