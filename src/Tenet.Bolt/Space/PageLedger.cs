using Tenet.Foundation;

namespace Tenet.Bolt.Space;

/// <summary>
/// Records which pages may be used. A page that a transaction frees stays pending until no reader can see it (docs/spec/storage.md, 4.6).
/// </summary>
/// <remarks>
/// A page that was allocated by transaction a and freed by transaction f belongs to the states a … f−1. It is released as soon as no reader
/// uses one of them, whether there are older readers or not. <para>The lock protects <see cref="Committed"/>, which a check on another
/// thread calls; everything else runs on the writer's thread.</para>
/// </remarks>
internal sealed class PageLedger(FreePages free)
{
    private readonly Lock _lock = new();
    private readonly List<PendingPages> _pending = [];
    private readonly Dictionary<ulong, ulong> _allocatedBy = [];
    private readonly Queue<AllocatedPages> _allocated = [];

    private ulong _txId;
    private PendingPages? _dropped;
    private readonly List<PageSpan> _taken = [];

    /// <summary>The number of free pages, without pending ones.</summary>
    public long FreeCount => free.Count;

    /// <summary>The number of free and pending pages, which a stored list contains.</summary>
    public long StoredCount
    {
        get
        {
            long count = free.Count + (_dropped?.PageCount ?? 0);
            foreach (PendingPages pending in _pending)
                count += pending.PageCount;
            return count;
        }
    }

    /// <summary>Begins a transaction: releases pages that no reader can see any more.</summary>
    /// <param name="txId">The transaction.</param>
    /// <param name="readers">The states that are being read, ascending.</param>
    public void Begin(ulong txId, ReadOnlySpan<ulong> readers)
    {
        lock (_lock)
        {
            _txId = txId;
            _dropped = new PendingPages(txId);
            _taken.Clear();
            ForgetAllocations(readers);
            foreach (PendingPages pending in _pending)
                Release(pending, readers);
            _pending.RemoveAll(static pending => pending.Spans.Count == 0);
        }
    }

    /// <summary>Allocates a run of free pages.</summary>
    /// <returns>The first page; 0 if the file must grow.</returns>
    public ulong Allocate(uint count)
    {
        lock (_lock)
        {
            ulong start = free.Take(count);
            if (start != 0)
                _taken.Add(new PageSpan(start, count, _txId));
            return start;
        }
    }

    /// <summary>Frees pages of the state that the transaction began with. They are reused by a later transaction at the earliest.</summary>
    public void Free(ulong start, uint count)
    {
        Invariant.That(start > 1, $"meta page {start} is freed");
        Invariant.That(_dropped is not null, $"page {start} is freed outside a write transaction");
        lock (_lock)
        {
            _allocatedBy.Remove(start, out ulong allocatedBy);
            _dropped.Add(new PageSpan(start, count, allocatedBy));
        }
    }

    /// <summary>Ends the transaction: the pages it has freed are pending, and those it has allocated are in use.</summary>
    /// <param name="extended">The pages allocated after the high water mark.</param>
    /// <param name="hasReaders">True if any state is being read; only then the allocating transaction of a page may matter later.</param>
    public void Commit(List<PageSpan> extended, bool hasReaders)
    {
        Invariant.That(_dropped is not null, $"a commit outside a write transaction");
        lock (_lock)
        {
            if (_dropped.Spans.Count > 0)
                _pending.Add(_dropped);
            _dropped = null;
            if (hasReaders && _taken.Count + extended.Count > 0)
            {
                PageSpan[] spans = [.. _taken, .. extended];
                foreach (PageSpan span in spans)
                    _allocatedBy[span.Start] = _txId;
                _allocated.Enqueue(new AllocatedPages(_txId, spans));
            }

            _taken.Clear();
        }
    }

    /// <summary>Ends the transaction without an effect.</summary>
    public void Rollback()
    {
        if (_dropped is null)
            return;
        lock (_lock)
        {
            foreach (PageSpan span in _taken)
                free.Add(span.Start, span.Count);
            foreach (PageSpan span in _dropped.Spans)
            {
                if (span.AllocatedBy != 0)
                    _allocatedBy[span.Start] = span.AllocatedBy;
            }

            _taken.Clear();
            _dropped = null;
        }
    }

    /// <summary>Gets the IDs that the current transaction would store: free and pending pages, including those it has freed.</summary>
    public ulong[] StoredIds()
    {
        FreePages all = WithPending();
        foreach (PageSpan span in _dropped?.Spans ?? [])
            all.Add(span.Start, span.Count);
        return all.ToArray();
    }

    /// <summary>Fills a bitmap with the pages of <see cref="StoredIds"/>, and with all from the high water mark on.</summary>
    public void MarkUnused(Span<byte> bitmap, ulong highWater)
    {
        free.CopyTo(bitmap);
        foreach (PendingPages pending in _pending.Append(_dropped!))
        {
            foreach (PageSpan span in pending.Spans)
                FreePages.Mark(bitmap, span.Start, span.Count);
        }

        FreePages.Mark(bitmap, highWater, (uint)(8 - highWater % 8));
        bitmap[(int)(highWater / 8 + 1)..].Fill(byte.MaxValue);
    }

    /// <summary>Gets the free and pending pages of the newest committed state, without the changes of a running transaction.</summary>
    public ulong[] Committed()
    {
        lock (_lock)
        {
            FreePages all = WithPending();
            foreach (PageSpan span in _taken)
                all.Add(span.Start, span.Count);
            return all.ToArray();
        }
    }

    private FreePages WithPending()
    {
        FreePages all = free.Clone();
        foreach (PendingPages pending in _pending)
        {
            foreach (PageSpan span in pending.Spans)
                all.Add(span.Start, span.Count);
        }

        return all;
    }

    private void ForgetAllocations(ReadOnlySpan<ulong> readers)
    {
        while (_allocated.TryPeek(out AllocatedPages oldest) && (readers.IsEmpty || oldest.TxId <= readers[0]))
        {
            foreach (PageSpan span in _allocated.Dequeue().Spans)
            {
                if (_allocatedBy.TryGetValue(span.Start, out ulong txId) && txId == oldest.TxId)
                    _allocatedBy.Remove(span.Start);
            }
        }
    }

    private void Release(PendingPages pending, ReadOnlySpan<ulong> readers)
    {
        // Only the newest reader before the freeing transaction matters: a page that it does not see cannot be visible to an older one
        // either.
        ulong? newest = null;
        foreach (ulong reader in readers)
        {
            if (reader < pending.TxId)
                newest = reader;
        }

        // The states that could see these pages can only end, so the same newest reader gives the same result.
        if (newest is not null && newest == pending.LookedAtWith)
            return;
        pending.LookedAtWith = newest;

        int kept = 0;
        List<PageSpan> spans = pending.Spans;
        for (int i = 0; i < spans.Count; i++)
        {
            PageSpan span = spans[i];
            if (newest is { } reader && reader >= span.AllocatedBy)
                spans[kept++] = span;
            else
                free.Add(span.Start, span.Count);
        }

        spans.RemoveRange(kept, spans.Count - kept);
        pending.Recount();
    }

    private readonly record struct AllocatedPages(ulong TxId, PageSpan[] Spans);
}
