using System.Diagnostics.CodeAnalysis;
using Tenet.Server.Threads;

namespace Tenet.Server.Messages;

/// <summary>Ends waits for a leader when the member learns of the next one.</summary>
[SuppressMessage("Design", "CA1001", Justification = "A source without a timer or a wait handle holds no resources.")]
internal sealed class LeaderChanges(Completions completions)
{
    private CancellationTokenSource _next = new();

    /// <summary>Fires at the next change. Read it before <see cref="EngineState.Lead"/>, so that no change falls between the two.</summary>
    public CancellationToken Next => Volatile.Read(ref _next).Token;

    /// <summary>Called on the consensus loop, after it has published the new leader. The callers continue on the thread pool.</summary>
    public void Announce() => _ = completions.CancelAsync(Interlocked.Exchange(ref _next, new CancellationTokenSource()));
}
