using Tenet.Foundation.Files;

namespace Tenet.Foundation;

/// <summary>Scheduling of the calling thread.</summary>
[Obsolete("On a busy host such a thread starves, and so do the threads that it starts or that wait for its locks. Limit the work, or sleep.")]
[EditorBrowsable(EditorBrowsableState.Never)]
public static class CurrentThread
{
    /// <summary>The lowest priority that still gets a tenth of a core when other threads use all of it.</summary>
    private const int Niceness = 10;

    /// <summary>
    /// Lets another thread that waits for this processor run first. A thread with low priority has to call this now and then: the kernel
    /// lets it finish its time slice of some milliseconds before a thread that wakes up gets its turn.
    /// </summary>
    public static void LetOthersGoFirst() => Thread.Yield();

    /// <summary>Lowers the priority of this thread permanently. For background work on a thread of its own.</summary>
    public static void YieldToOthers()
    {
        // Linux ignores .NET's thread priorities.
        if (OperatingSystem.IsLinux())
            Posix.SetNiceness(Niceness);
        else
            Thread.CurrentThread.Priority = ThreadPriority.Lowest;
    }
}
