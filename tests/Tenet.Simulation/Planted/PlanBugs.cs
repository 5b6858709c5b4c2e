using Tenet.Server;
using Tenet.Server.Plans;

namespace Tenet.Simulation.Planted;

/// <summary>A bug between a member and its plan.</summary>
internal abstract class PlanFilter : PlantedBug, IPlanSource
{
    private IPlanSource? _source;

    public virtual bool RequiresAuthentication => _source!.RequiresAuthentication;

    public string AdviceAfterLoss => _source!.AdviceAfterLoss;

    public override MemberEnvironment Decorate(MemberEnvironment environment)
    {
        _source = environment.Plan;
        return environment with { Plan = this };
    }

    public virtual Task<ClusterPlan> ReadAsync(CancellationToken cancellation) => _source!.ReadAsync(cancellation);

    public virtual Task<FoundingMark?> ReadMarkAsync(CancellationToken cancellation) => _source!.ReadMarkAsync(cancellation);

    public Task WriteMarkAsync(FoundingMark mark, CancellationToken cancellation) => _source!.WriteMarkAsync(mark, cancellation);
}

/// <summary>The mark is written, but never found.</summary>
internal sealed class MarkOverlooked : PlanFilter
{
    public override Task<FoundingMark?> ReadMarkAsync(CancellationToken cancellation) => Task.FromResult<FoundingMark?>(null);
}

/// <summary>A request to restore counts for whichever cluster is marked.</summary>
internal sealed class StaleRequestActs : PlanFilter
{
    public override async Task<ClusterPlan> ReadAsync(CancellationToken cancellation)
    {
        ClusterPlan plan = await base.ReadAsync(cancellation);
        return plan.Restore is { } request && await ReadMarkAsync(cancellation) is { } mark ? plan with { Restore = request with { Replaces = mark.ClusterId } } : plan;
    }
}

/// <summary>The client port opens before the leader turns authentication on.</summary>
internal sealed class ServedBeforeUsers : PlanFilter
{
    public override bool RequiresAuthentication => false;
}
