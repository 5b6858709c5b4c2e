namespace Tenet.Server.Plans;

/// <summary>
/// Says what a cluster should be, for members that install themselves (docs/spec/founding.md). With it, the <c>--initial-cluster</c> flags mean nothing.
/// A member that has data starts without an answer. "Cannot tell" is an <see cref="IOException"/>, never an old or empty answer.
/// </summary>
internal interface IPlanSource
{
    /// <summary>True if no client may be served while authentication is off.</summary>
    bool RequiresAuthentication { get; }

    /// <summary>What a person can do when the cluster is lost: how to restore it, and how to begin anew.</summary>
    string AdviceAfterLoss { get; }

    /// <summary>How a person replaces damaged data from the archive; null if <c>tenetutl</c> does that.</summary>
    string? AdviceToRestoreArchive => null;

    /// <summary>How a person makes the cluster from a snapshot, whose path is quoted for a shell; null if <c>tenetutl</c> does that.</summary>
    string? AdviceToRestore(string snapshot) => null;

    /// <summary>Is called when the member has its quorum. No client is served before it completes.</summary>
    Task BeforeServingAsync() => Task.CompletedTask;

    /// <summary>Gets the plan as it is now. The leader and an empty member ask every second, and a member asks when it stops.</summary>
    Task<ClusterPlan> ReadAsync(CancellationToken cancellation);

    /// <returns>Null if it is certain that there is none.</returns>
    Task<FoundingMark?> ReadMarkAsync(CancellationToken cancellation);

    /// <summary>Stores the mark durably, away from the data directory, in place of an earlier one.</summary>
    Task WriteMarkAsync(FoundingMark mark, CancellationToken cancellation);
}

/// <summary>Says that a cluster was founded. It outlives the members' disks.</summary>
/// <param name="ClusterId">That cluster.</param>
/// <param name="Token">Lets an interrupted founding recognize its own mark; empty if a running cluster has written it.</param>
internal sealed record FoundingMark(ulong ClusterId, string Token);
