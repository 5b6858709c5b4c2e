using Tenet.Server.Tasks;

namespace Tenet.Server.Features.Planning;

/// <summary>Brings a running cluster to its plan.</summary>
internal static class PlanningFeature
{
    /// <returns>Null if the member has no plan.</returns>
    public static PlanKeeper? AddTo(MemberCore core)
    {
        if (core.Environment.Plan is null)
            return null;
        MembershipKeeper membership = new(core.Local, core.State, core.Environment.Questions, core.Data.Members, core.Requests.Leadership, core.Cluster);
        UserKeeper users = new(core.Local, core.Requests, core.Auth, core.Environment.Secrets);
        PlanKeeper keeper = new(core.Local, core.Environment, core.State, core.Healing, core.Data, membership, users, core.Probes, core.Tasks.Failures);
        core.Tasks.Disk.Repeat(new Chore("plan", keeper.NextInterval, () => keeper.RunAsync(published: core.Tasks.Versions.Ready)));
        return keeper;
    }
}
