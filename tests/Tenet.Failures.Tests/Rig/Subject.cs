using System.Collections.Concurrent;

namespace Tenet.Failures.Tests.Rig;

/// <summary>A part of an application, with its own client. Its steps assert what it sees of each failure.</summary>
internal abstract class Subject : IAsyncDisposable
{
    private readonly Scenario _scenario;
    private readonly ConcurrentQueue<HistoryChange> _historyChanges = new();
    private readonly CancellationTokenSource _stop = new();

    protected Subject(Scenario scenario)
    {
        _scenario = scenario;
        Client = scenario.Site.NewClient();
        Client.HistoryChanged += _historyChanges.Enqueue;
    }

    public TenetClient Client { get; }

    /// <summary>The first assertion that failed.</summary>
    public Exception? Fault { get; set; }

    protected Site Site => _scenario.Site;

    protected Failure Failure => _scenario.Failure;

    protected TimeSpan TimeToLive => _scenario.TimeToLive;

    /// <summary>Cancelled when the test ends.</summary>
    protected CancellationToken Stop => _stop.Token;

    public abstract Task StartAsync();

    /// <summary>Sees something that a restore takes back; at least a revision.</summary>
    public virtual Task AfterBackupAsync() => Wait.RepeatAsync(() => Client.Kv.GetAsync("other"));

    /// <summary>Runs while the failure lasts. A restore and a blocked pool are over by then.</summary>
    public abstract Task DuringAsync();

    /// <summary>Runs after the repair. A disposal has none.</summary>
    public abstract Task AfterAsync();

    /// <summary>A restore is reported once, and nothing else is taken for one.</summary>
    public async Task CheckHistoryAsync()
    {
        int expected = Failure == Failure.Restore ? 1 : 0;
        await Wait.UntilAsync(() => _historyChanges.Count >= expected);
        Assert.Equal(expected, _historyChanges.Count);
    }

    public virtual async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Client.DisposeAsync();
        _stop.Dispose();
    }
}
