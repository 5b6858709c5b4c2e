namespace Tenet.Soak;

internal static class Pause
{
    /// <summary>False if the work is to stop.</summary>
    public static async Task<bool> ForAsync(TimeSpan time, CancellationToken stop)
    {
        await Task.Delay(time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !stop.IsCancellationRequested;
    }
}
