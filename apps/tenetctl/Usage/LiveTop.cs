using Tenet.CommandLine;

namespace Tenet.Ctl.Usage;

/// <summary><c>top</c> on a terminal. Each endpoint is asked at its own pace, so that one that is down does not hold up the others.</summary>
internal static class LiveTop
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);

    /// <summary>Runs until q is pressed, <paramref name="stop"/> is cancelled, or all endpoints have refused.</summary>
    /// <param name="console">The terminal.</param>
    /// <param name="samplers">The endpoints.</param>
    /// <param name="options">What to show.</param>
    /// <param name="interval">The pause between samples.</param>
    /// <param name="stop">Cancels the samplers' sessions.</param>
    /// <exception cref="CommandException">The password is wrong.</exception>
    public static async Task RunAsync(CommandConsole console, IReadOnlyList<UsageSampler> samplers, TopOptions options, TimeSpan interval, CancellationTokenSource stop)
    {
        Task[] following = [.. samplers.Select(sampler => sampler.FollowAsync(interval))];
        try
        {
            using Screen screen = new(console);
            EndpointUsage[] shown = [];
            (int Width, int Height) shownSize = default;
            while (!stop.IsCancellationRequested && !screen.ReadQuit() && !following.Any(static task => task.IsCompleted))
            {
                EndpointUsage[] current = [.. samplers.Select(static sampler => sampler.Current)];
                if (current.All(static endpoint => endpoint.IsRefused))
                    break;
                (int Width, int Height) size = Screen.Size;
                if (size != shownSize || !current.SequenceEqual(shown))
                    screen.Show(TopPage.Fitted(current, options, size.Width, size.Height));
                (shown, shownSize) = (current, size);
                await Task.Delay(Tick, CancellationToken.None);
            }
        }
        finally
        {
            await stop.CancelAsync();
            await Task.WhenAll(following);
        }
    }
}
