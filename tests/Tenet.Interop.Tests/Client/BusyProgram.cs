using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Primitives;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Orleans.Tests.Silos;

namespace Tenet.Interop.Tests.Client;

/// <summary>A lock or a leadership that was held.</summary>
internal sealed record Holding(string What, long FencingRevision, long Since, long Until, bool WasLost);

/// <summary>
/// A program that needs a cluster in several ways at once: its settings follow keys, it takes turns with others in holding a lock and in leading, and
/// it is a silo of Orleans. It notes what it sees.
/// </summary>
internal sealed class BusyProgram : IAsyncDisposable
{
    public const string Prefix = "app/";

    /// <summary>Longer than a member is away.</summary>
    private static readonly LockOptions s_options = new() { TimeToLive = TimeSpan.FromSeconds(20) };

    private readonly TenetClient _client;
    private readonly ConfigurationRoot _configuration;
    private readonly IDisposable _reloads;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _work;

    private BusyProgram(TenetClient client, TestSilo silo, string name)
    {
        (_client, Silo) = (client, silo);
        _configuration = (ConfigurationRoot)new ConfigurationBuilder().AddTenet(client, Prefix).Build();
        _reloads = ChangeToken.OnChange(_configuration.GetReloadToken, () => Settings.Enqueue(_configuration["Step"]));
        _work = Task.WhenAll(
            WatchAsync(),
            TakeTurnsAsync("lock", async stop => await client.Locks.AcquireAsync("jobs", s_options, stop) is var held ? (held, held.FencingRevision, held.Lost) : default),
            TakeTurnsAsync("leadership", async stop => await client.Elections.CampaignAsync("office", name, s_options, stop) is var led ? (led, led.FencingRevision, led.Lost) : default));
    }

    public TestSilo Silo { get; }

    /// <summary>The values of one setting after each change that the configuration told of.</summary>
    public ConcurrentQueue<string?> Settings { get; } = [];

    /// <summary>The changes of the same keys that a watch told of.</summary>
    public ConcurrentQueue<string> Changes { get; } = [];

    public ConcurrentQueue<Holding> Holdings { get; } = [];

    /// <param name="client">Its client of the cluster, which it disposes.</param>
    /// <param name="name">Its name in the election.</param>
    public static async Task<BusyProgram> StartAsync(TenetClient client, string name) => new(client, await TestSilo.StartAsync(client, "busy"), name);

    public static string Line(WatchEvent change) => $"{change.Item.ModRevision} {change.Kind} {change.Item.KeyText} {change.Item.ValueText}";

    /// <summary>Ends the work that it notes, and throws if some of it failed. The silo stays.</summary>
    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await _work;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _reloads.Dispose();
        _configuration.Dispose();
        await Silo.DisposeAsync();
        _stop.Dispose();
    }

    private async Task WatchAsync()
    {
        try
        {
            await foreach (WatchEvent change in _client.Watch.EventsAsync(KeyRange.Prefix(Prefix), new WatchOptions { StartRevision = 1 }, _stop.Token))
                Changes.Enqueue(Line(change));
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // The test is over.
        }
    }

    private async Task TakeTurnsAsync(string what, Func<CancellationToken, Task<(IAsyncDisposable Held, long Revision, CancellationToken Lost)>> take)
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                (IAsyncDisposable held, long revision, CancellationToken lost) = await take(_stop.Token);
                long since = Stopwatch.GetTimestamp();
                await Task.Delay(100, lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                Holdings.Enqueue(new Holding(what, revision, since, Stopwatch.GetTimestamp(), lost.IsCancellationRequested));
                await held.DisposeAsync();
            }
            catch (Exception failure) when (failure is CallException || _stop.IsCancellationRequested)
            {
                // The member that was asked ended before it answered. In line again, from the end.
                await Task.Delay(10);
            }
        }
    }
}
