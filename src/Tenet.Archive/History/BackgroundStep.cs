namespace Tenet.Archive;

/// <summary>Runs one step at a time on another thread, so that the caller can go on meanwhile.</summary>
/// <param name="isParallel">False to run each step at once on the caller's thread.</param>
internal sealed class BackgroundStep(bool isParallel = true) : IDisposable
{
    private Task _running = Task.CompletedTask;

    /// <summary>Waits for the previous step and starts this one.</summary>
    public void Start(Action step)
    {
        Wait();
        if (isParallel)
            _running = Task.Run(step);
        else
            step();
    }

    /// <summary>Waits for the last step, and throws its exception.</summary>
    public void Wait() => _running.GetAwaiter().GetResult();

    /// <summary>Waits for the last step without throwing, so that its file can be closed after another failure.</summary>
    public void Dispose() => _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
}
