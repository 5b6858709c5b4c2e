using System.Globalization;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Features;

/// <summary>Learns from log lines what members do unasked.</summary>
internal static class FeatureLines
{
    private const string EarlyCompaction = "upkeep compacts early, because the history takes too much of the ";

    private static readonly (string Start, FeatureEvent Event)[] Lines =
    [
        (EarlyCompaction, FeatureEvent.EarlyCompactions),
        (EarlyCompaction + "disk", FeatureEvent.CompactionsForDisk),
        (EarlyCompaction + "memory", FeatureEvent.CompactionsForMemory),
        ("starting auto periodic compaction", FeatureEvent.CompactionsByAge),
        ("upkeep defragments", FeatureEvent.Defragmentations),
        ("the disk is full; raising alarm", FeatureEvent.DiskAlarms),
        ("the disk of this member is full; handing over", FeatureEvent.DiskHandOvers),
        ("a follower has a higher priority", FeatureEvent.PriorityHandOvers),
        ("adding a planned member", FeatureEvent.PlannedJoins),
        ("removing a member that the cluster should not have", FeatureEvent.PlannedRemovals),
    ];

    public static void Read(SimProcess process, string message, ReadOnlySpan<LogField> fields)
    {
        World world = process.World;
        foreach ((string start, FeatureEvent what) in Lines)
        {
            if (!message.StartsWith(start, StringComparison.Ordinal))
                continue;
            world.Features.Add(what);
            if (what == FeatureEvent.DiskAlarms)
                world.Majority.OnDiskTrouble(process.Machine, "raises NOSPACE");
            if (what is not (FeatureEvent.EarlyCompactions or FeatureEvent.CompactionsByAge))
                continue;

            // The member acts as a client here. Only what it announces explains a compacted revision.
            long revision = long.Parse($"{fields.ToArray().Single(static each => each.Name == "revision").Value}", CultureInfo.InvariantCulture);
            world.History.Invoke(new CompactionRequest { Revision = revision }, -1, process.Machine.MemberId, process.Life, world.Time);
        }
    }
}
