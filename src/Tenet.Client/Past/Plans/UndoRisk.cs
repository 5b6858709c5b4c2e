using Google.Protobuf;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Past.Reading;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Space;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Client.Past.Plans;

/// <summary>
/// Tells a preview that what it deletes or overwrites cannot be brought back. An undo writes the old values while the history still has them. Without
/// space for both, upkeep compacts them for the next write, and a member without upkeep refuses the undo.
/// </summary>
internal static class UndoRisk
{
    /// <summary>The sizes are estimates, and other clients write too.</summary>
    private const double FullShare = 0.9;

    /// <summary>The sizes of the database come with any prefix, and this one has no keys to count.</summary>
    private static readonly ByteString s_unused = ByteString.CopyFromUtf8("\0unused");

    /// <param name="link">The cluster.</param>
    /// <param name="writtenBytes">The size of what the plan writes.</param>
    /// <param name="replacedBytes">The size of the keys that it deletes or overwrites.</param>
    /// <returns>A sentence without its full stop. Null if there is space, or if the member does not tell its sizes.</returns>
    public static async Task<string?> WarningAsync(ClusterLink link, long writtenBytes, long replacedBytes)
    {
        if (replacedBytes == 0)
            return null;
        SpaceLimit? limit = (await LimitsAsync(link)).FirstOrDefault(IsShort);
        return limit is null ? null : $"Without an archive, this may be impossible to undo: the member's {limit.Name} is too full to keep the old values and write them again";

        // Memory holds no values. Older history and gaps can give way to the undo.
        bool IsShort(SpaceLimit each) =>
            each.IsFull || each.UsedBytes - each.HistoryBytes - each.GapBytes + (each.Name == SpaceLimits.Memory ? 0 : writtenBytes + replacedBytes) > FullShare * each.LimitBytes;
    }

    /// <param name="link">The cluster.</param>
    /// <param name="prefix">The keys to count; null for none.</param>
    /// <returns>Null if the member does not tell.</returns>
    public static Task<SpaceResponse?> SpaceAsync(ClusterLink link, ByteString? prefix = null) => AskAsync(link, ClientMethod.Of(Routes.Space), new() { Prefix = prefix ?? s_unused });

    /// <summary>Only root learns all limits, and only from Tenet. The status has the quota.</summary>
    private static async Task<IEnumerable<SpaceLimit>> LimitsAsync(ClusterLink link)
    {
        if (await SpaceAsync(link) is { Decision: { } decision })
            return decision.Limits;
        StatusResponse? status = await AskAsync(link, MaintenanceMethods.Status, new());
        return status is { DbSizeQuota: > 0 } ? [new() { Name = SpaceLimits.Quota, LimitBytes = status.DbSizeQuota, UsedBytes = status.DbSizeInUse }] : [];
    }

    private static async Task<TResponse?> AskAsync<TRequest, TResponse>(ClusterLink link, ClientMethod<TRequest, TResponse> method, TRequest request)
        where TRequest : class
        where TResponse : class
    {
        try
        {
            return await link.CallAsync(method, request);
        }
        catch (CallException)
        {
            return null;
        }
    }
}
