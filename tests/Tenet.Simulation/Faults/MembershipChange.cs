using Tenet.Foundation.Randomness;
using Tenet.Simulation.Workload;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Faults;

/// <summary>
/// An operator changes the cluster's size, whatever befalls it meanwhile. At least two voters are left: where a leader is removed from a cluster of two and
/// ends before the other has heard of it, that one waits for its vote without end, as in etcd.
/// </summary>
internal sealed class MembershipChange(World world, SeededRandom random) : Fault(world, random, FaultKind.MembershipChange, TimeSpan.FromSeconds(3))
{
    private readonly Resizing _resizing = new(world, random) { Voters = DrawVoters(world, random) };
    private bool _busy;

    protected override void Strike()
    {
        if (_busy || PickRunning() is not { } asked)
            return;
        _busy = true;
        World.Clients.Within(() => _ = StepAsync(asked));
    }

    /// <summary>A step that still waits for its answer must not change the plan after the faults.</summary>
    protected override void TakeBack() => _resizing.Voters = World.Planned?.Voters ?? _resizing.Voters;

    private static int DrawVoters(World world, SeededRandom random) => random.Next(world.Plan.VotersMin, world.Plan.Members + 2);

    private async Task StepAsync(SimMember asked)
    {
        if (await _resizing.StepAsync(asked))
            _resizing.Voters = DrawVoters(World, Random);
        _busy = false;
    }
}
