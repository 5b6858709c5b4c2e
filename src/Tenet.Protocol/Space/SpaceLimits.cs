using Tenet.Foundation.Text;
using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Protocol.Space;

/// <summary>The names of a member's limits, and the words in which all tools describe one.</summary>
internal static class SpaceLimits
{
    public const string Quota = "quota";
    public const string Memory = "memory";
    public const string Disk = "disk";

    public static long KeyBytes(this SpaceLimit limit) => Math.Max(0, limit.UsedBytes - limit.HistoryBytes - limit.GapBytes - limit.LeaseBytes - limit.UserBytes);

    public static double Share(this SpaceLimit limit) => CommonFindings.Share(limit.UsedBytes, limit.LimitBytes);

    /// <summary>Such as "keys 21 MB, page gaps 6 MB". Parts below a hundredth are left out.</summary>
    public static string Parts(this SpaceLimit limit)
    {
        (string Name, long Bytes)[] parts =
            [("keys", limit.KeyBytes()), ("history", limit.HistoryBytes), ("page gaps", limit.GapBytes), ("leases", limit.LeaseBytes), ("users", limit.UserBytes)];
        return string.Join(", ", parts.Where(part => part.Bytes > limit.UsedBytes / 100).Select(static part => $"{part.Name} {ByteCounts.Format(part.Bytes)}"));
    }
}

/// <summary>The values of <see cref="SpaceLimit.Steps"/>.</summary>
internal static class SpaceSteps
{
    public const string Compact = "compact";
    public const string Defragment = "defragment";
    public const string DeleteKeys = "delete-keys";
    public const string RevokeLeases = "revoke-leases";
    public const string DeleteUsers = "delete-users";
    public const string Raise = "raise";
    public const string Repair = "repair";
}
