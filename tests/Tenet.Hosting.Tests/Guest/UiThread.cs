namespace Tenet.Hosting.Tests.Guest;

/// <summary>A thread that waits, and so runs nothing that is posted to its context.</summary>
internal sealed class UiThread : SynchronizationContext
{
    public static Task RunAsync(Action work) => Task.Factory.StartNew(
        () =>
        {
            SetSynchronizationContext(new UiThread());
            work();
        },
        default,
        TaskCreationOptions.LongRunning,
        TaskScheduler.Default).WaitAsync(Eventually.Limit);

    public override void Post(SendOrPostCallback d, object? state)
    {
        // Never run.
    }
}
