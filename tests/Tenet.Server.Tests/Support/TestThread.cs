namespace Tenet.Server.Tests.Support;

/// <summary>
/// A test runs its members on its own thread. xUnit installs a synchronization context after the constructor of a test class. Under it, calls would
/// end on the pool while virtual time passes. So each way to a member removes it.
/// </summary>
internal static class TestThread
{
    public static void Take() => SynchronizationContext.SetSynchronizationContext(null);

    public static T Taken<T>(T value)
    {
        Take();
        return value;
    }
}
