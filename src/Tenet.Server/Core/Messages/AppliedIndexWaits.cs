using Tenet.Protocol.Errors;
using Tenet.Server.Threads;

namespace Tenet.Server.Messages;

/// <summary>Callers that wait until an entry has been applied.</summary>
internal sealed class AppliedIndexWaits(TimeProvider clock, EngineState state, Completions completions)
{
    private readonly Lock _lock = new();
    private readonly List<(ulong Index, TaskCompletionSource Waiter)> _waits = [];
    private volatile bool _any;

    public Task WaitAsync(ulong index)
    {
        if (state.AppliedIndex >= index)
            return Task.CompletedTask;
        TaskCompletionSource waiter = completions.New();
        lock (_lock)
        {
            _waits.Add((index, waiter));
            _any = true;
        }

        // The apply loop may have passed the index before it could see the waiter.
        Interlocked.MemoryBarrier();
        Reached(state.AppliedIndex);
        return waiter.Task;
    }

    /// <summary>Waits until everything that is committed now has been applied, for a second at most.</summary>
    /// <returns>A refusal if it takes too long.</returns>
    public async ValueTask<EtcdError?> WaitCommittedAsync(CancellationToken cancellation)
    {
        ulong committed = state.CommittedIndex;
        if (state.AppliedIndex >= committed)
            return null;
        try
        {
            await WaitAsync(committed).WaitAsync(TimeSpan.FromSeconds(1), clock, cancellation);
            return null;
        }
        catch (TimeoutException)
        {
            return EtcdErrors.TimeoutWaitAppliedIndex;
        }
    }

    /// <summary>Removes a wait of <see cref="WaitAsync"/> whose caller has given up: an index that is never reached would keep it forever.</summary>
    public void Forget(Task wait)
    {
        lock (_lock)
            _waits.RemoveAll(waiting => waiting.Waiter.Task == wait);
    }

    /// <summary>Completes the waits for indexes up to this one.</summary>
    public void Reached(ulong applied)
    {
        if (!_any)
            return;
        lock (_lock)
        {
            for (int i = _waits.Count - 1; i >= 0; i--)
            {
                if (_waits[i].Index > applied)
                    continue;
                _waits[i].Waiter.TrySetResult();
                _waits.RemoveAt(i);
            }

            _any = _waits.Count > 0;
        }
    }
}
