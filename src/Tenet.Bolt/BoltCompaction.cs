namespace Tenet.Bolt;

/// <summary>Copies a database into a new file without its free space.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class BoltCompaction
{
    private const long BytesPerCommit = 8 << 20;

    /// <summary>
    /// Copies all buckets in key order into an empty database. It commits after each <paramref name="operationsPerCommit"/> records, or 8
    /// MiB of them, which limits the memory.
    /// </summary>
    /// <param name="source">The state to copy.</param>
    /// <param name="target">An empty database; it keeps its own options and page size.</param>
    /// <param name="operationsPerCommit">The number of records in one transaction.</param>
    /// <param name="fillPercent">The fill level of pages; etcd's defragmentation uses 0.9.</param>
    /// <param name="cancel">Cancels the copy between two records.</param>
    /// <exception cref="InvalidOperationException">A bucket of the source exists in the target.</exception>
    public static void CopyTo(
        BoltReadTransaction source,
        BoltDatabase target,
        int operationsPerCommit = 10_000,
        double fillPercent = 0.9,
        CancellationToken cancel = default)
    {
        BoltCopy copy = new(source, target, fillPercent);
        while (copy.Step(operationsPerCommit, BytesPerCommit, cancel))
        {
            // Repeats until everything is copied.
        }
    }
}
