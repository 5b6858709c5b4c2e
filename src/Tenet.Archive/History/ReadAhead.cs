namespace Tenet.Archive;

/// <summary>Decompresses the next entries of an archive on another thread, while the caller applies the earlier ones.</summary>
internal static class ReadAhead
{
    private const int BatchBytes = 1 << 20;
    private const int BatchItems = 4096;

    /// <summary>Returns the same items. An exception of the source is thrown in place of the batch in which it occurred.</summary>
    public static IEnumerable<ArchivedItem> Of(IEnumerable<ArchivedItem> items)
    {
        // The step ends before the source is disposed.
        using IEnumerator<ArchivedItem> source = items.GetEnumerator();
        using BackgroundStep reads = new();
        for (List<ArchivedItem> batch = NextBatch(source); batch.Count > 0;)
        {
            List<ArchivedItem> next = [];
            reads.Start(() => next = NextBatch(source));
            foreach (ArchivedItem item in batch)
                yield return item;
            reads.Wait();
            batch = next;
        }
    }

    private static List<ArchivedItem> NextBatch(IEnumerator<ArchivedItem> source)
    {
        List<ArchivedItem> batch = [];
        for (long bytes = 0; bytes < BatchBytes && batch.Count < BatchItems && source.MoveNext(); bytes += source.Current.Bytes?.Length ?? 0)
            batch.Add(source.Current);
        return batch;
    }
}
