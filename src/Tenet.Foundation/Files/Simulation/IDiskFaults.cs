namespace Tenet.Foundation.Files.Simulation;

/// <summary>
/// Observes a simulated disk and makes it fail. It is called on the thread of the operation without any lock, so it may wait (a slow disk),
/// throw (a broken disk), or create a <see cref="SimFileSystem.Crash"/> clone.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IDiskFaults
{
    /// <summary>
    /// Called before an operation. An exception prevents the operation and is thrown to its caller. If the operation syncs a file, the
    /// unsynced data never becomes durable, even if a later sync succeeds: the kernel discards pages that it failed to write.
    /// </summary>
    void Before(in DiskEvent operation)
    {
    }

    /// <summary>Called after an operation.</summary>
    void After(in DiskEvent operation)
    {
    }
}
