namespace Tenet.Foundation.Files.Simulation;

/// <summary>One operation on a simulated disk.</summary>
/// <param name="Number">The number of the operation, counted from 1 for each <see cref="SimFileSystem"/>.</param>
/// <param name="Operation">The kind of the operation.</param>
/// <param name="Path">The file or directory; for a rename, the source.</param>
/// <param name="Offset">The offset of a write; 0 for other operations.</param>
/// <param name="Length">The number of bytes written, or the length that is set or reserved; 0 for other operations.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct DiskEvent(long Number, DiskOperation Operation, string Path, long Offset, long Length)
{
    /// <summary>True if the operation makes data durable.</summary>
    public bool IsSync => Operation is DiskOperation.SyncData or DiskOperation.Sync or DiskOperation.SyncDirectory;
}
