using Tenet.Protocol.Errors;
using Tenet.Server;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Workload;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Features;

/// <summary>
/// Probes one machine while the faults last. A voter that stays ready must commit, and no fault here is a reason to fail liveness. An idle member cannot
/// know of a frozen disk, so each probe comes with a write.
/// </summary>
internal sealed class ProbeChecker(World world, LocalClient client)
{
    private readonly SimMember _machine = client.Machine;
    private readonly long _interval = IntervalOf(world.Plan.Settings.Options);

    /// <summary>The last time that the member has committed, or has not claimed that it could.</summary>
    private long _truthfulAt = world.Now;
    private SimProcess? _probed;
    private EtcdError? _lastError;

    /// <summary>How long a member may be ready without a commit, in ticks: the time that it gets to notice, and a few probes.</summary>
    public static long DetectionTicks(MemberOptions options) => Math.Max(5 * options.ElectionTimeout.Ticks, 3 * TimeSpan.TicksPerSecond) + 6 * IntervalOf(options);

    public void Begin()
    {
        if (world.FaultMix.IsOver)
            return;
        world.After(_interval, Begin);
        if (!_machine.IsRunning)
        {
            _truthfulAt = world.Now;
            return;
        }

        SimProcess process = _machine.Process!;
        process.Run(() => _ = RequireAliveAsync(process.Member!));
        if (!process.Member!.Ready.IsCompleted || process.Member.Engine.Data.Members.Current.Find(_machine.MemberId) is not { IsLearner: false })
        {
            _truthfulAt = world.Now;
            return;
        }

        world.Load.Start(() => OfferWriteAsync(process));
        if (_probed != process)
            process.Run(() => _ = ProbeReadinessAsync(process));
    }

    private static long IntervalOf(MemberOptions options) => Math.Max(options.ElectionTimeout.Ticks / 2, TimeSpan.TicksPerSecond / 4);

    private async Task RequireAliveAsync(Member member)
    {
        if (await member.ProbeReadAsync(serializable: true, default) is { } problem && !member.Engine.State.Stopping)
            Fail($"fails liveness, although no restart would help: {problem}");
    }

    private async Task OfferWriteAsync(SimProcess process)
    {
        _lastError = await client.WriteAsync(_machine.Options.RequestTimeout);

        // An alarm or a change of users refuses an entry after its commit. A call that is shed has not been tried.
        if (_lastError is null || _lastError == EtcdErrors.Corrupt || _lastError == EtcdErrors.AuthOldRevision || _lastError == process.Usage.ShedReason)
            _truthfulAt = world.Now;
    }

    private async Task ProbeReadinessAsync(SimProcess process)
    {
        long askedAt = world.Now;
        _probed = process;
        bool isReady = await process.Member!.ProbeReadAsync(serializable: false, default) is null;
        _probed = null;
        world.Features.Add(FeatureEvent.FailedReadiness, !isReady);
        if (!isReady || world.Now - askedAt > 2 * _interval)
            _truthfulAt = world.Now;
        else if (askedAt - _truthfulAt > DetectionTicks(_machine.Options))
            Fail($"has been ready for {TimeSpan.FromTicks(askedAt - _truthfulAt).TotalSeconds:F1} s without committing a write: {_lastError?.Message ?? "no answer"}");
    }

    private void Fail(string message) => world.Fail(new Violation(CheckerNames.Probes, $"{_machine.Name} {message}"));
}
