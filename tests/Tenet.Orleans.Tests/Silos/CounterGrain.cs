using Orleans.GrainDirectory;
using Orleans.Placement;

namespace Tenet.Orleans.Tests.Silos;

/// <summary>Counts calls and reminders. Its address, its count and its reminder are in the cluster.</summary>
public interface ICounterGrain : IGrainWithStringKey
{
    /// <summary>Adds one.</summary>
    Task<int> AddAsync();

    /// <summary>Stores a note of this many characters.</summary>
    Task NoteAsync(int length);

    /// <summary>The silo where it is active.</summary>
    Task<SiloAddress> WhereAsync();

    /// <summary>Asks for a reminder.</summary>
    Task RemindAsync(TimeSpan period);

    /// <summary>How many reminders came to this activation.</summary>
    Task<int> RemindersAsync();
}

/// <summary>What is stored.</summary>
public sealed class Count
{
    public int Value { get; set; }

    public string? Note { get; set; }
}

/// <summary>It is placed at random. By default Orleans looks at the load, and may put all grains on one silo.</summary>
[GrainDirectory("tenet")]
[RandomPlacement]
public sealed class CounterGrain([PersistentState("count")] IPersistentState<Count> count, ILocalSiloDetails silo) : Grain, ICounterGrain, IRemindable
{
    private int _reminders;

    public async Task<int> AddAsync()
    {
        count.State.Value++;
        await count.WriteStateAsync();
        return count.State.Value;
    }

    public Task NoteAsync(int length)
    {
        count.State.Note = new string('x', length);
        return count.WriteStateAsync();
    }

    public Task<SiloAddress> WhereAsync() => Task.FromResult(silo.SiloAddress);

    public Task RemindAsync(TimeSpan period) => this.RegisterOrUpdateReminder("count", period, period);

    public Task<int> RemindersAsync() => Task.FromResult(_reminders);

    public Task ReceiveReminder(string reminderName, TickStatus status)
    {
        _reminders++;
        return Task.CompletedTask;
    }
}
