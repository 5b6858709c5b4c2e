using Tenet.Foundation.Files.Simulation;

namespace Tenet.Hosting.Testing;

/// <summary>
/// Makes a simulated disk refuse all changes from a given moment. Changes that started before may still complete: they are independent of
/// each other, so a copy made afterwards is a state that a crash at that moment could have left.
/// </summary>
internal sealed class DiskSwitch : IDiskFaults
{
    private volatile string? _failure;

    public bool IsFailing => _failure is not null;

    /// <summary>Refuses all changes from now on, for this reason.</summary>
    public void Fail(string reason) => _failure = reason;

    public void Before(in DiskEvent operation)
    {
        if (_failure is { } reason)
            throw new IOException($"{reason}: {operation.Operation} {operation.Path}");
    }
}
