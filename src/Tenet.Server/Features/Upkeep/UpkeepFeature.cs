using Tenet.Server.Tasks;

namespace Tenet.Server.Features.Upkeep;

/// <summary><c>--upkeep=auto</c>: compacts and defragments before a limit stops the writes.</summary>
internal static class UpkeepFeature
{
    public static void AddTo(MemberCore core)
    {
        core.Metrics.Gauge("tenet_upkeep_enabled", "1 with --upkeep=auto, otherwise 0.", () => core.Local.Options.Upkeep ? 1 : 0);
        if (!core.Space.HasUpkeep)
            return;
        EarlyCompaction early = new(core.Local, core.State, core.Healing, core.Data, core.Space, core.Requests);
        DefragmentationTurn turn = new(core.Local, core.Environment.Questions, core.State, core.Healing, core.Data);
        AutoDefragmentation rewriting = new(core.Local, core.Environment.Random.Fork(), core.Data, core.Space, turn, core.Tasks.Defragmentation);
        core.Hooks.ClaimsDefragmentation = () => turn.IsClaimed;
        core.Tasks.Disk.Repeat(new Chore("early compaction", early.NextInterval, early.RunAsync));
        core.Tasks.Disk.Repeat(new Chore("auto defragmentation", rewriting.NextInterval, rewriting.RunAsync));
    }
}
