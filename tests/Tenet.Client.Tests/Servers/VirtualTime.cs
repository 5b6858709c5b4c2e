namespace Tenet.Client.Tests.Servers;

/// <summary>Clients on a clock that the test moves. The server keeps real time, so leases get TTLs that it never reaches.</summary>
internal static class VirtualTime
{
    public static TenetClientOptions On(this TenetClientOptions options, VirtualClock clock)
    {
        options.TimeProvider = clock;

        // HttpClient measures this in real time too, and the pause after a failed dial would never end.
        options.DialTimeout = Timeout.InfiniteTimeSpan;
        options.CallTimeout = Eventually.Limit;
        return options;
    }

    /// <summary>Lets the first attempt of a call fail to connect, and then lets its deadline pass.</summary>
    public static async Task TimeOutAsync(this VirtualClock clock, ClientInvoker invoker, Func<Task> call)
    {
        long rest = invoker.Pool.All[0].RestsUntil;
        Task running = call();
        await Eventually.TrueAsync("the attempt has failed", () => running.IsCompleted || (invoker.Pool.All[0].RestsUntil != rest && !invoker.Pool.All[0].IsProbed));
        if (!running.IsCompleted)
        {
            await clock.WaitForTimerAsync(invoker.Pool.RestOfAll());
            clock.Advance(TimeSpan.FromHours(1));
        }

        await running.WaitAsync(Eventually.Limit);
    }
}
