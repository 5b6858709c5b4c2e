namespace Tenet.Server.Plans;

/// <summary>Reads a plan for a step that must not depend on it.</summary>
internal static class PlanReading
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    /// <returns>Null if there is no answer soon.</returns>
    public static async Task<ClusterPlan?> TryReadAsync(this IPlanSource source, TimeProvider clock, CancellationToken cancellation)
    {
        using CancellationTokenSource time = new(Timeout, clock);
        using var any = CancellationTokenSource.CreateLinkedTokenSource(time.Token, cancellation);
        try
        {
            return await source.ReadAsync(any.Token);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            return null;
        }
    }

    /// <summary>True if the member with these options should join again after its removal.</summary>
    public static async Task<bool> IsWantedBackAsync(this MemberEnvironment environment, MemberOptions options, CancellationToken cancellation) =>
        environment.Plan is { } source && await source.TryReadAsync(environment.Clock, cancellation) is { TakesBackRemoved: true } plan
        && plan.Members.Any(planned => options.AdvertisePeerUrls.Contains(planned.PeerUrl));
}
