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

    /// <summary>Without upkeep, a member whose memory is full tells the operator to compact.</summary>
    private async Task<bool> WriteAtLimitsAsync(SimMember member)
    {
        if (!Plan.Has(Feature.Upkeep) && member.Member?.Engine.Data.Memory.IsFull == true)
            await Load.CompactAsync(member);
        return await Load.WriteThroughAsync(member);
    }
}
