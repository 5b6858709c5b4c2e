namespace Tenet.Offline.Archives;

/// <summary>Runs one step at a time on another thread, so that the caller can go on meanwhile.</summary>
internal sealed class BackgroundStep : IDisposable
{
    private Task _running = Task.CompletedTask;

    /// <summary>Waits for the previous step and starts this one.</summary>
    public void Start(Action step)
    {
        Wait();
        _running = Task.Run(step);
    }

    /// <summary>Waits for the last step, and throws its exception.</summary>
    public void Wait() => _running.GetAwaiter().GetResult();

    /// <summary>Waits for the last step without throwing, so that its file can be closed after another failure.</summary>
    public void Dispose() => _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
}
