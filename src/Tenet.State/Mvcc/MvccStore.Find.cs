using Tenet.Protocol.Errors;
using Tenet.State.Backends;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <content>
/// Queries of the key index. None does more than a slice of work. A query with a <see cref="PinnedView"/> runs on any thread; one without runs on the
/// apply thread, where no compaction can be accepted meanwhile.
/// </content>
public sealed partial class MvccStore
{
    /// <summary>A slice also ends when it has collected this many bytes of keys.</summary>
    private const int SliceKeyBytes = 64 * 1024;

    internal RecentCounts RecentCounts { get; } = new();

    /// <summary>The position after all changes of a revision.</summary>
    internal static Revision EndOf(long revision) => new(revision + 1, 0);

    /// <summary>Pins a revision, or the nearest one that can be read; 0 or less for the current one.</summary>
    internal PinnedView Pin(long revision) => Pin(revision, default, counts: false, out _);

    /// <summary>Pins a revision, and counts the keys of a range at it if that takes one slice; otherwise <paramref name="count"/> is −1.</summary>
    internal PinnedView Pin(long revision, KeyRange range, bool counts, out long count)
    {
        _indexLock.EnterReadLock();
        try
        {
            long pinned = revision <= 0 ? _currentRevision : Math.Max(_compactRevision, Math.Min(revision, _currentRevision));
            PinnedView view = new(_pins) { Revision = pinned, CurrentRevision = _currentRevision, CompactRevision = _compactRevision };
            _pins.Add(view);
            count = counts ? _index.Count(range, EndOf(pinned), SliceKeys).Total : -1;
            return view;
        }
        finally
        {
            _indexLock.ExitReadLock();
        }
    }

    /// <summary>Counts the keys that a range had before a position, as far as one slice reaches.</summary>
    /// <exception cref="ViewRevokedException">The view is revoked.</exception>
    internal CountedSlice CountSlice(PinnedView? view, KeyRange range, Revision before)
    {
        _indexLock.EnterReadLock();
        try
        {
            view?.ThrowIfRevoked();
            return _index.Count(range, before, SliceKeys);
        }
        finally
        {
            _indexLock.ExitReadLock();
        }
    }

    /// <summary>Opens the records of a view for one step.</summary>
    /// <exception cref="ViewRevokedException">The view is revoked.</exception>
    internal BackendRead OpenRead(PinnedView? view)
    {
        // Opened before the check: a view that is valid afterwards had all its records at this moment.
        BackendRead read = _backend.OpenRead();
        try
        {
            view?.ThrowIfRevoked();
            return read;
        }
        catch
        {
            read.Dispose();
            throw;
        }
    }

    /// <summary>Finds one key.</summary>
    /// <exception cref="ViewRevokedException">The view is revoked.</exception>
    internal bool TryFind(PinnedView? view, ReadOnlySpan<byte> key, Revision before, out KeyVersion version)
    {
        _indexLock.EnterReadLock();
        try
        {
            view?.ThrowIfRevoked();
            return _index.TryGetBefore(key, before, out version);
        }
        finally
        {
            _indexLock.ExitReadLock();
        }
    }

    /// <summary>Finds one key at a revision (0 or less: the current one) and opens its record in the same step, so it needs no pin. Any thread.</summary>
    internal EtcdError? FindNow(ReadOnlySpan<byte> key, long revision, out FoundKey found)
    {
        found = default;
        _indexLock.EnterReadLock();
        try
        {
            long at = revision <= 0 ? _currentRevision : revision;
            if (at > _currentRevision)
                return EtcdErrors.FutureRevision;
            if (at < _compactRevision)
                return EtcdErrors.Compacted;
            bool exists = _index.TryGet(key, at, out KeyVersion version);
            found = new FoundKey(_currentRevision, version, exists ? _backend.OpenRead() : null);
            return null;
        }
        finally
        {
            _indexLock.ExitReadLock();
        }
    }

    /// <summary>Visits the first or the last keys of a range with more than one key.</summary>
    /// <exception cref="ViewRevokedException">The view is revoked.</exception>
    internal RangeFindings FindSlice(PinnedView? view, in RangeQuery query)
    {
        RangeFindings findings = new();
        _indexLock.EnterReadLock();
        try
        {
            view?.ThrowIfRevoked();
            if (query.IsDescending)
                WalkBack(_index, query, findings);
            else if (!query.Range.IsEmpty)
                Walk(_index.Scan(query.Range), query, findings);
            return findings;
        }
        finally
        {
            _indexLock.ExitReadLock();
        }
    }

    /// <summary>Collects the first records of the keys in an interval. An empty end means no limit.</summary>
    /// <returns>The key to go on at; null at the end.</returns>
    /// <exception cref="ViewRevokedException">The view is revoked.</exception>
    internal byte[]? FillSlice(PinnedView view, byte[] start, byte[] end, SpaceSlice slice)
    {
        _indexLock.EnterReadLock();
        try
        {
            view.ThrowIfRevoked();
            return slice.Fill(_index.Scan(end is [] ? KeyRange.All.From(start) : KeyRange.Of(start, end)));
        }
        finally
        {
            _indexLock.ExitReadLock();
        }
    }

    private void Walk(IndexCursor cursor, in RangeQuery query, RangeFindings findings)
    {
        for (; cursor.MoveNext(); findings.Visited++)
        {
            if (findings.Visited == SliceKeys || findings.KeyBytes >= SliceKeyBytes || (query.Limit > 0 && findings.Count == query.Limit))
            {
                findings.Next = cursor.Key.ToArray();
                return;
            }

            if (!cursor.Entry.TryGetBefore(query.Before, out KeyVersion version) || !query.Filter.Accepts(version))
                continue;
            if (query.WithLeases)
                AddWithLease(findings, cursor.Key, version, cursor.Entry.Newest);
            else
                findings.Add(version, query.WithKeys ? cursor.Key : [], query.WithDetails, query.WithKeys);
        }
    }

    // Leaves are linked only forwards, so each is found from the root. A slice ends between leaves, and may find more keys than its limit.
    private void WalkBack(KeyIndex index, in RangeQuery query, RangeFindings findings)
    {
        LeafKeyReader keys = new();
        for (KeyRange rest = query.Range; !rest.IsEmpty;)
        {
            if (findings.Visited >= SliceKeys || findings.KeyBytes >= SliceKeyBytes || (query.Limit > 0 && findings.Count >= query.Limit))
            {
                findings.Next = rest.End.ToArray();
                return;
            }

            IndexLeaf leaf = index.LastLeafOf(rest, out byte[] lowerBound);
            (int start, int end) = leaf.PlacesOf(rest);
            for (int i = end - 1; i >= start; i--)
            {
                if (!leaf[i].TryGetBefore(query.Before, out KeyVersion version) || !query.Filter.Accepts(version))
                    continue;
                keys.Restart();
                if (query.WithLeases)
                    AddWithLease(findings, keys.KeyAt(leaf, i), version, leaf[i].Newest);
                else
                    findings.Add(version, key: [], withDetails: false, withKey: false);
            }

            findings.Visited += Math.Max(1, end - start);
            rest = rest.Until(lowerBound);
        }
    }

    // A write changes the index before it changes the key's lease, and is visible after both. So while the index is locked, the lease of a key whose
    // newest change is visible is the one in that record.
    private void AddWithLease(RangeFindings findings, ReadOnlySpan<byte> key, in KeyVersion version, Revision newest) =>
        findings.Add(version, key, withDetails: true, withKey: true, _areLeasesAttached && version.Modified == newest ? _leases.LeaseOf(key) : null);
}

/// <summary>The result of <see cref="MvccStore.FindNow"/>.</summary>
/// <param name="CurrentRevision">The revision of the store.</param>
/// <param name="Version">The key, if it exists.</param>
/// <param name="Read">Has its record, and must be disposed; null if the key does not exist.</param>
internal readonly record struct FoundKey(long CurrentRevision, KeyVersion Version, BackendRead? Read);
