using System.Runtime.CompilerServices;
using Tenet.Client.Calls;

namespace Tenet.Failures.Tests.Rig;

/// <summary>Waits whose failure names what did not happen.</summary>
internal static class Wait
{
    /// <summary>Enough for an election and two lease times on a busy machine.</summary>
    public static TimeSpan Limit { get; } = TimeSpan.FromSeconds(90);

    public static Task UntilAsync(Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string what = "") =>
        UntilAsync(() => Task.FromResult(condition()), what);

    public static Task UntilAsync(Func<Task<bool>> condition, [CallerArgumentExpression(nameof(condition))] string what = "") =>
        Eventually.TrueAsync(what, _ => condition(), Limit);

    public static async Task<T> ResultAsync<T>(Task<T> task, [CallerArgumentExpression(nameof(task))] string what = "")
    {
        await UntilAsync(() => task.IsCompleted, $"{what} ends");
        return await task;
    }

    public static async Task<T> ThrowsAsync<T>(Task task, [CallerArgumentExpression(nameof(task))] string what = "")
        where T : Exception
    {
        await UntilAsync(() => task.IsCompleted, $"{what} throws {typeof(T).Name}");
        return await Assert.ThrowsAsync<T>(() => task);
    }

    /// <summary>Repeats a call while it fails in a way that is allowed. On a busy machine the leader may change at any time.</summary>
    public static async Task<T> RepeatAsync<T>(Func<Task<T>> call, Func<Exception, bool> isAllowed)
    {
        using CancellationTokenSource end = new(Limit);
        while (true)
        {
            try
            {
                return await call();
            }
            catch (Exception failure) when (isAllowed(failure) && !end.IsCancellationRequested)
            {
                await Task.Delay(100);
            }
        }
    }

    /// <summary>For calls that prepare or inspect, and are not under test themselves.</summary>
    public static Task<T> RepeatAsync<T>(Func<Task<T>> call) => RepeatAsync(call, static failure => failure is CallException);
}
