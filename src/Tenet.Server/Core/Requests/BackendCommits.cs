using Tenet.Server.Messages;
using Tenet.Server.Threads;

namespace Tenet.Server.Requests;

/// <summary>Forced commits of the backend, for calls that must show or keep exactly what has been applied.</summary>
internal sealed class BackendCommits(Completions completions, ApplyInbox apply)
{
    /// <summary>Completes when everything applied before the call is durable in the backend.</summary>
    public Task CommitAsync()
    {
        TaskCompletionSource waiter = completions.New();
        apply.CommitDemands.TryPost(waiter);
        return waiter.Task;
    }
}
