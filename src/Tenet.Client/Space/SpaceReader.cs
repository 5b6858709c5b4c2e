using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Past.Reading;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Space;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Client.Space;

/// <summary>A count of keys.</summary>
/// <param name="Space">The numbers.</param>
/// <param name="Status">A member's status; null if the user may not see it.</param>
/// <param name="KnowsHistory">False if only the current versions were read.</param>
internal sealed record SpaceCount(SpaceResponse Space, StatusResponse? Status, bool KnowsHistory)
{
    public bool IsCorrupt => HasAlarm(Status, AlarmType.Corrupt);

    /// <summary>Null if the member has told no limit.</summary>
    public SpaceLimit? NearestLimit => Space.Decision?.Limits.FirstOrDefault() ?? (Space.QuotaBytes > 0 || Space.HasNoSpaceAlarm ? AssumedLimit.Of(Space, KnowsHistory) : null);

    public static bool HasAlarm(StatusResponse? status, AlarmType alarm) => status?.Errors.Any(error => error.Contains($"alarm:{alarm}", StringComparison.OrdinalIgnoreCase)) == true;
}

/// <summary>Has a member count the keys below a prefix, or reads them from one that cannot.</summary>
/// <param name="invoker">The endpoints. It has no prefix.</param>
/// <param name="bounded">The options of a short call.</param>
/// <param name="counting">The options of a count.</param>
/// <param name="cancellation">Ends all work.</param>
internal sealed class SpaceReader(ClientInvoker invoker, CallOptions bounded, CallOptions counting, CancellationToken cancellation)
{
    private readonly OwnCalls _calls = new(invoker, bounded) { WorkOptions = counting };

    /// <summary>A member may have to read gigabytes from its disk.</summary>
    public static CallOptions Counting { get; } = new() { Timeout = TimeSpan.FromMinutes(5) };

    /// <summary>False if only a member's own count will do.</summary>
    public bool MayRead { get; init; } = true;

    /// <param name="request">What to count.</param>
    /// <param name="progress">Is told how far the reading is, if no member can count.</param>
    /// <exception cref="UnsupportedException">No member can count, and the keys may not be read.</exception>
    /// <exception cref="CallException">A call failed.</exception>
    /// <exception cref="Past.UndoException">The endpoints belong to two clusters.</exception>
    public async Task<SpaceCount> CountAsync(SpaceRequest request, IPagingProgress? progress = null)
    {
        // This short call comes first, so that an endpoint that is down fails within the usual time.
        StatusResponse? status = await StatusAsync().ConfigureAwait(false);
        try
        {
            return new(await _calls.CallAsync(Routes.Space, request, cancellation).ConfigureAwait(false), status, KnowsHistory: true);
        }
        catch (UnsupportedException) when (MayRead)
        {
            return new(await ReadAsync(request, status, progress).ConfigureAwait(false), status, KnowsHistory: false);
        }
    }

    /// <returns>Null if no endpoint can count.</returns>
    public async Task<SpaceResponse?> AskAsync(SpaceRequest request)
    {
        try
        {
            return await _calls.CallAsync(Routes.Space, request, cancellation).ConfigureAwait(false);
        }
        catch (UnsupportedException)
        {
            return null;
        }
    }

    /// <returns>No count if the endpoint is down, or cannot count.</returns>
    public Task<(bool Answers, SpaceResponse? Space)> AskOneAsync(string endpoint, SpaceRequest request) => _calls.TryAtAsync(endpoint, Routes.Space, request, cancellation);

    private async Task<SpaceResponse> ReadAsync(SpaceRequest request, StatusResponse? status, IPagingProgress? progress)
    {
        SpaceResponse space = await new PagedSpace(new ClusterLink(invoker, bounded, cancellation), progress).CountAsync(SpaceQuery.Of(request)).ConfigureAwait(false);
        if (status is not null)
            (space.DatabaseBytes, space.DatabaseBytesInUse, space.QuotaBytes) = (status.DbSize, status.DbSizeInUse, Math.Max(0, status.DbSizeQuota));
        space.HasNoSpaceAlarm = SpaceCount.HasAlarm(status, AlarmType.Nospace);
        return space;
    }

    private async Task<StatusResponse?> StatusAsync()
    {
        try
        {
            return await invoker.UnaryAsync(MaintenanceMethods.Status, new(), bounded, cancellation).ConfigureAwait(false);
        }
        catch (CallException failure) when (failure.Reason == Reason.PermissionDenied)
        {
            return null;
        }
    }
}
