using System.Diagnostics;

namespace Tenet.Bench.Kubernetes;

/// <summary>How long operations of one kind took. Any thread.</summary>
internal sealed class Latencies
{
    private readonly Lock _lock = new();
    private List<double> _milliseconds = [];

    /// <summary>Records an operation that ends now.</summary>
    public void Add(long dueAt)
    {
        double took = Stopwatch.GetElapsedTime(dueAt).TotalMilliseconds;
        lock (_lock)
            _milliseconds.Add(took);
    }

    /// <summary>Removes the recorded times and returns them in milliseconds, shortest first.</summary>
    public double[] Take()
    {
        List<double> taken;
        lock (_lock)
            (taken, _milliseconds) = (_milliseconds, []);
        return [.. taken.Order()];
    }
}
