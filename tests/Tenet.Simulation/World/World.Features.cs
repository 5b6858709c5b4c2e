using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Simulation.Features;
using Tenet.Simulation.Workload;

namespace Tenet.Simulation.Worlds;

/// <content>The features of an ordinary seed: what the operator does to set them up, and when their checks run.</content>
internal sealed partial class World
{
    private static readonly TimeSpan SetUpMax = TimeSpan.FromMinutes(3);

    /// <summary>What its features have done.</summary>
    public FeatureCounts Features { get; }

    /// <summary>Null unless the members follow a plan.</summary>
    public PlannedCluster? Planned { get; }

    public MajorityChecker Majority => field ??= new(this);

    private FeatureChecker FeatureChecker => field ??= new(this);

    private void SetUpFeatures()
    {
        if (Plan.Features is not { } features)
            return;
        if (Planned is not null)
            Require(SetUpMax, "cluster as planned", Repeated(() => new Reconciliation(this).RunAsync(_members[0])));
        else if (Plan.Has(Feature.Standby))
            Require(SetUpMax, "standby", Repeated(AddStandbyAsync));
        if (Plan.Has(Feature.Quotas))
            Require(SetUpMax, "quota", Repeated(async () => await Operator.AskAsync<QuotaList>(_members[0], Load.Tenant.Quota) is not null));
        if (Plan.Has(Feature.Quotas) || Plan.Has(Feature.Upkeep) || Plan.Has(Feature.TightMemory))
            Load.Start(Load.Tenant.RunAsync);
        Majority.Begin();
        if (features.HasDefect && (Plan.Has(Feature.Priorities) || Plan.Has(Feature.Upkeep) || Planned is not null))
        {
            Phase("defect");
            Task defect = Load.Start(new LastingDefect(this, _seeds.Fork()).RunAsync);
            Require(SetUpMax, "end of the defect", () => defect.IsCompleted);
        }

        foreach (LocalClient client in Load.LocalClients)
            new ProbeChecker(this, client).Begin();
    }

    private async Task<bool> AddStandbyAsync()
    {
        SimMember standby = _members[^1];
        Healings.OperatorAdds(standby.PeerUrl);
        if (!standby.IsWanted)
            await Operator.AskAsync<MemberAddResponse>(_members[0], new MemberAddRequest { PeerURLs = { standby.PeerUrl }, IsLearner = true });
        await new Reconciliation(this).RunAsync(_members[0]);
        await Delay(TimeSpan.FromSeconds(0.5));
        return standby.IsServing;
    }

    private void BeginLimits()
    {
        if (Plan.Features is null)
            return;
        Load.Start(Load.Caretaker.RunAsync);
        if (Plan.Features is { HasTightLimit: true, FillsAmongFaults: true, Hoard: var hoard })
            After(_schedule.NextDouble() * Plan.FaultPhase, () => Load.Start(() => Load.Hoarder.FillAsync(hoard)));
    }

    /// <summary>A member must restart with whatever it has accepted.</summary>
    private void RestartAtLimit()
    {
        if (Plan.Features is not { HasTightLimit: true, FillsAmongFaults: false, Hoard: var hoard })
        {
            RestartAll();
            return;
        }

        Phase("filling");
        Load.Caretaker.IsAway = true;
        Task fill = Load.Start(() => Load.Hoarder.FillAsync(hoard));
        Require(SetUpMax, "end of the filling", () => fill.IsCompleted);
        RestartAll();
        Load.Caretaker.IsAway = false;
    }
}
