using System.Runtime.ExceptionServices;
using Tenet.State.Mvcc;

namespace Tenet.Server.Threads;

/// <summary>Runs the parts of start-up work on the pool's threads.</summary>
internal sealed class PoolRunner : IParallelRunner
{
    public static PoolRunner Instance { get; } = new();

    public int Parallelism => Environment.ProcessorCount;

    public void Run(int count, Action<int> job)
    {
        try
        {
            Parallel.For(0, count, job);
        }
        catch (AggregateException failures)
        {
            ExceptionDispatchInfo.Throw(failures.InnerExceptions[0]);
        }
    }
}
