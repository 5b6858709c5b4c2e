namespace Tenet.Server.Threads;

/// <summary>Decides where a waiting caller continues. A client's code must not run on the loop that completed its request.</summary>
/// <param name="OnPool">True for the thread pool. False to continue inline, in a simulation.</param>
internal readonly record struct Completions(bool OnPool)
{
    /// <summary>The options for a completion source.</summary>
    public TaskCreationOptions Options => OnPool ? TaskCreationOptions.RunContinuationsAsynchronously : TaskCreationOptions.None;

    /// <summary>A result that others wait for.</summary>
    public TaskCompletionSource New() => new(Options);

    /// <summary>A result that others wait for.</summary>
    public TaskCompletionSource<T> New<T>() => new(Options);

    /// <summary>Cancels the source. Its callbacks run where callers continue.</summary>
    public Task CancelAsync(CancellationTokenSource source)
    {
        if (OnPool)
            return source.CancelAsync();
        source.Cancel();
        return Task.CompletedTask;
    }
}
