namespace Tenet.Archive;

/// <summary>
/// One page of a listing that is known to be whole. A reader would take a page that lacks names for the end of the archive, and give an earlier state as
/// the latest.
/// </summary>
/// <param name="Keys">The full names of the objects.</param>
/// <param name="Next">The token of the next page. It is null only if the store has said that there is none.</param>
internal sealed record ListingPage(IReadOnlyList<string> Keys, string? Next);

/// <summary>Waits for calls to an object store, repeats those that may succeed later, and turns their failures into IOExceptions.</summary>
internal abstract class StoreCalls(StoreLimits limits)
{
    public StoreLimits Limits => limits;

    /// <summary>Makes a call, as often as the limits allow.</summary>
    /// <param name="what">What is done to which object, such as <c>write s3://bucket/name</c>.</param>
    /// <param name="call">Makes a new request each time.</param>
    /// <param name="cancellation">Ends the call and the pauses.</param>
    /// <param name="silence">The time limit, if not the usual one.</param>
    public T Run<T>(string what, Func<CancellationToken, Task<T>> call, CancellationToken cancellation, TimeSpan? silence = null) =>
        Repeat(what, () => Attempt.RunAsync(call, silence ?? limits.Silence, streams: false, cancellation).GetAwaiter().GetResult(), cancellation);

    /// <summary>Repeats a step that has its own time limit.</summary>
    public T Repeat<T>(string what, Func<T> step, CancellationToken cancellation)
    {
        for (int failures = 1; ; failures++)
        {
            cancellation.ThrowIfCancellationRequested();
            try
            {
                return step();
            }
            catch (Exception failure) when (failure is not (OutOfMemoryException or FileNotFoundException))
            {
                cancellation.ThrowIfCancellationRequested();
                if (limits.PauseAfter(failures, KindOf(failure)) is not { } pause)
                    throw new IOException($"cannot {what}{(failures > 1 ? $" ({failures} attempts)" : "")}: {Describe(failure)}", failure);
                BeforeRetry(failure);
                Task.Delay(pause, cancellation).GetAwaiter().GetResult();
            }
        }
    }

    /// <summary>Reads all pages of a listing. A page without names is no end if it names a next one.</summary>
    /// <param name="place">The place of the store, for messages.</param>
    /// <param name="root">The beginning of all keys of the archive. It is cut off.</param>
    /// <param name="prefix">What follows it in the keys that are wanted.</param>
    /// <param name="read">Reads the page with a token, or the first one.</param>
    /// <param name="cancellation">Ends the listing.</param>
    public List<string> List(string place, string root, string prefix, Func<string?, CancellationToken, Task<ListingPage>> read, CancellationToken cancellation)
    {
        async Task<ListingPage> ReadCheckedAsync(string? from, CancellationToken end)
        {
            ListingPage page = await read(from, end).ConfigureAwait(false);
            return page.Keys.All(key => key.Length > 0 && key.StartsWith(root + prefix, StringComparison.Ordinal))
                ? page
                : throw new SpoiltAnswerException("it has an entry without a name, or a name that was not asked for");
        }

        List<string> names = [];
        HashSet<string> tokens = [];
        string? next = null;
        do
        {
            string? from = next;
            ListingPage page = Run($"list {place}{prefix}", end => ReadCheckedAsync(from, end), cancellation);
            names.AddRange(page.Keys.Select(key => key[root.Length..]));
            next = page.Next;
            if (next is not null && !tokens.Add(next))
                throw new IOException($"cannot list {place}{prefix}: the server sends the same page again. Check the endpoint, and any proxy before it");
        }
        while (next is not null);

        names.Sort(StringComparer.Ordinal);
        return names;
    }

    protected abstract FailureKind KindOf(Exception failure);

    /// <summary>Says what went wrong and what to do, without secrets.</summary>
    protected abstract string Describe(Exception failure);

    protected virtual void BeforeRetry(Exception failure)
    {
    }
}
