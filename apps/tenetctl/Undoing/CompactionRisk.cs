using Tenet.Client.Calls;
using Tenet.Client.Past.Plans;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Keys;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Undoing;

/// <summary>Upkeep makes space for the writes of a rollback too, and may compact the history that a second run would need.</summary>
internal static class CompactionRisk
{
    private const long HarmlessBytes = 1 << 20;

    /// <returns>Null if there is no risk, or if the member does not tell its sizes.</returns>
    public static async Task<string?> WarningAsync(Session session, Rollback rollback)
    {
        long bytes = rollback.Plan.Bytes;
        if (bytes <= HarmlessBytes || await SizesAsync(session) is not { HasUpkeep: true, QuotaBytes: > 0 } space)
            return null;

        // Both bounds are cautious: upkeep begins later, and spares more of the newest writes.
        bool fillsDatabase = space.DatabaseBytesInUse + bytes > space.QuotaBytes / 2;
        bool displacesHistory = bytes > (space.QuotaBytes - space.DatabaseBytesInUse) / 50;
        return fillsDatabase && displacesHistory
            ? "upkeep may compact the history to make space for this rollback. Without an archive, the keys that this run does not write are then lost. "
                + $"Save them first with 'tenetctl export --at {rollback.From.Revision} -o FILE'"
            : null;
    }

    private static async Task<SpaceResponse?> SizesAsync(Session session)
    {
        session.WritesWarnings = false;
        try
        {
            // The sizes come with any prefix, and this one has no keys to count.
            return await session.TryCallAsync(ClientMethod.Of(Routes.Space), new() { Prefix = Bytes.Of("\0unused") }, session.Bounded);
        }
        catch (CallException)
        {
            return null;
        }
    }
}
