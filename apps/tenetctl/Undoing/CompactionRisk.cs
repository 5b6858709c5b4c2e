using Tenet.Client.Past.Plans;
using Tenet.Ctl.Connection;

namespace Tenet.Ctl.Undoing;

/// <summary>Upkeep makes space for the writes of a rollback too, and may compact the history that a second run would need.</summary>
internal static class CompactionRisk
{
    private const long HarmlessBytes = 1 << 20;

    /// <returns>Null if there is no risk, or if the member does not tell its sizes.</returns>
    public static async Task<string?> WarningAsync(Session session, Rollback rollback)
    {
        session.WritesWarnings = false;
        long bytes = rollback.Plan.Bytes;
        if (bytes <= HarmlessBytes || await UndoRisk.SpaceAsync(new(session.Calls, session.Bounded, session.Cancellation)) is not { HasUpkeep: true, QuotaBytes: > 0 } space)
            return null;

        // Both bounds are cautious: upkeep begins later, and spares more of the newest writes.
        bool fillsDatabase = space.DatabaseBytesInUse + bytes > space.QuotaBytes / 2;
        bool displacesHistory = bytes > (space.QuotaBytes - space.DatabaseBytesInUse) / 50;
        return fillsDatabase && displacesHistory
            ? "upkeep may compact the history to make space for this rollback. Without an archive, the keys that this run does not write are then lost. "
                + $"Save them first with 'tenetctl export --at {rollback.From.Revision} -o FILE'"
            : null;
    }
}
