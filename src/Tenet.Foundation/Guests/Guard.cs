using Tenet.Foundation.Logging;

namespace Tenet.Foundation.Guests;

/// <summary>Starts the threads and timers of a member. An exception that leaves one of them would end the process.</summary>
internal static class Guard
{
    /// <summary>False if the failure should end the process. A program without memory cannot stop in order, and its supervisor starts it again.</summary>
    public static bool Catches(Exception failure) => !(ProcessOwner.IsTenet && failure is OutOfMemoryException);

    /// <summary>Starts a background thread without the caller's execution context.</summary>
    /// <param name="name">The thread's name.</param>
    /// <param name="work">What it does.</param>
    /// <param name="failed">Gets what the work has thrown, on the same thread.</param>
    public static Thread Start(string name, Action work, Action<Exception> failed)
    {
        Thread thread = new(() => Run(work, failed)) { Name = name, IsBackground = true };
        thread.UnsafeStart();
        return thread;
    }

    /// <summary>Starts a timer for work that can be left to its next run if it fails.</summary>
    public static ITimer Timer(TimeProvider clock, Action work, TimeSpan due, TimeSpan period, ILog log)
    {
        Action<Exception> failed = failure => log.Error("a periodic task failed", new LogField("error", failure));
        return clock.CreateTimer(_ => Run(work, failed), null, due, period);
    }

    private static void Run(Action work, Action<Exception> failed)
    {
        try
        {
            work();
        }
        catch (Exception failure) when (Catches(failure))
        {
            Report(failed, failure);
        }
    }

    private static void Report(Action<Exception> failed, Exception failure)
    {
        try
        {
            failed(failure);
        }
        catch (Exception) when (!ProcessOwner.IsTenet)
        {
            // Even a report needs memory. There is nobody left to tell.
        }
    }
}
