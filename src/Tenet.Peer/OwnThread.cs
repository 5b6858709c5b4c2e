using Tenet.Foundation.Guests;

namespace Tenet.Peer;

/// <summary>
/// Runs blocking work that the cluster depends on, on its own thread. On the thread pool it would wait behind work of clients, and a leader
/// whose heartbeats wait loses its leadership.
/// </summary>
internal static class OwnThread
{
    /// <inheritdoc cref="RunAsync{T}"/>
    public static Task RunAsync(string name, Action work) => RunAsync(name, () =>
    {
        work();
        return true;
    });

    /// <summary>Runs work on a new thread. Continuations run on the thread pool.</summary>
    public static Task<T> RunAsync<T>(string name, Func<T> work)
    {
        TaskCompletionSource<T> result = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Guard.Start(name, Run, result.SetException);
        return result.Task;

        void Run()
        {
            try
            {
                result.SetResult(work());
            }
            catch (OperationCanceledException cancelled)
            {
                result.SetCanceled(cancelled.CancellationToken);
            }
            catch (Exception failure)
            {
                result.SetException(failure);
            }
        }
    }

    /// <summary>Blocks such a thread until an asynchronous operation has a result.</summary>
    public static T Wait<T>(ValueTask<T> task) => task.IsCompletedSuccessfully ? task.Result : task.AsTask().GetAwaiter().GetResult();

    /// <summary>Blocks such a thread until an asynchronous operation is complete.</summary>
    public static void Wait(ValueTask task)
    {
        if (!task.IsCompletedSuccessfully)
            task.AsTask().GetAwaiter().GetResult();
    }
}
