using Tenet.Server.Features.Archive;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Archives;

/// <summary>A member reports a rival, a fork, damage or a failed proof only if the matching fault has happened.</summary>
internal static class FalseAlarms
{
    public static void Check(SimProcess process)
    {
        foreach ((ArchiveTrouble kind, string cause) in process.Member!.Features.Archive!.Status.Troubles)
        {
            if (!HasReason(process, kind, cause))
                process.World.Fail(new Violation(CheckerNames.Archive, $"{process.Machine.Name} says without a reason: {kind.Begins}: {cause}"));
        }
    }

    private static bool HasReason(SimProcess process, ArchiveTrouble kind, string cause)
    {
        SimArchive archive = process.World.Archive!;
        if (archive.HasRivals(process.World.Model!.Cluster))
            return true;
        if (kind == ArchiveTrouble.Rival || kind == ArchiveTrouble.Fork || cause.Contains("history of another cluster", StringComparison.Ordinal))
            return false;

        // Whatever else has happened, a restore that succeeds has the right data.
        if (cause.Contains("the live data has", StringComparison.Ordinal))
            return false;
        if (kind != ArchiveTrouble.Proof && kind != ArchiveTrouble.Damage)
            return true;

        // A proof also needs the member's own disk.
        bool isOwnDisk = process.DiskFailed || process.Machine.Injury.WasEverStruck;
        return archive.Harmed.Count > 0 || archive.LacksEntries || isOwnDisk || cause.Contains(ArchivePort.Outage, StringComparison.Ordinal);
    }
}
