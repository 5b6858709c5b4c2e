namespace Tenet.State.Mvcc;

/// <summary>Runs independent jobs in parallel. The caller provides the threads; State has none of its own.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IParallelRunner
{
    /// <summary>The number of jobs that run at the same time; at least 1.</summary>
    int Parallelism { get; }

    /// <summary>
    /// Runs <paramref name="job"/> for 0 … <paramref name="count"/>−1. Returns when all have ended, and rethrows an exception of a job.
    /// </summary>
    void Run(int count, Action<int> job);
}
