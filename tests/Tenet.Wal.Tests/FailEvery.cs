using Tenet.Foundation.Files.Simulation;

namespace Tenet.Wal.Tests;

/// <summary>A disk on which one kind of operation always fails.</summary>
internal sealed class FailEvery(DiskOperation operation) : IDiskFaults
{
    public void Before(in DiskEvent step)
    {
        if (step.Operation == operation)
            throw new IOException($"the disk refuses {operation}");
    }
}
