namespace Tenet.Archive;

/// <summary>Waits for calls of the SDK, repeats those that may succeed later, and turns the SDK's many kinds of exceptions into IOExceptions.</summary>
internal sealed class S3Calls(S3Limits limits, StoreCredentials credentials)
{
    public S3Limits Limits => limits;

    /// <summary>Makes a call, as often as the limits allow.</summary>
    /// <param name="what">What is done to which object, such as <c>write s3://bucket/name</c>.</param>
    /// <param name="call">Makes a new request each time.</param>
    /// <param name="cancellation">Ends the call and the pauses.</param>
    /// <param name="silence">The time limit, if not the usual one.</param>
    public T Run<T>(string what, Func<CancellationToken, Task<T>> call, CancellationToken cancellation, TimeSpan? silence = null) =>
        Repeat(what, () => Attempt.RunAsync(call, silence ?? limits.Silence, streams: false, cancellation).GetAwaiter().GetResult(), cancellation);

    /// <summary>Repeats a step that has its own time limit.</summary>
    public T Repeat<T>(string what, Func<T> step, CancellationToken cancellation)
    {
        for (int failures = 1; ; failures++)
        {
            cancellation.ThrowIfCancellationRequested();
            try
            {
                return step();
            }
            catch (Exception failure) when (failure is not (OutOfMemoryException or FileNotFoundException))
            {
                cancellation.ThrowIfCancellationRequested();
                if (limits.PauseAfter(failures, S3Failures.KindOf(failure)) is not { } pause)
                    throw Report(what, failures, failure);
                if (S3Failures.HasExpired(failure))
                    credentials.Forget();
                Task.Delay(pause, cancellation).GetAwaiter().GetResult();
            }
        }
    }

    private IOException Report(string what, int failures, Exception failure)
    {
        Exception cause = failure is TimeoutException && credentials.IsLate ? new CredentialsException("their source does not answer", failure) : failure;
        return new IOException(credentials.Hide($"cannot {what}{(failures > 1 ? $" ({failures} attempts)" : "")}: {S3Failures.Describe(cause)}"), failure);
    }
}
