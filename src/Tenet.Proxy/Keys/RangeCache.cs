using Google.Protobuf;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Proxy.Keys;

/// <summary>
/// Cached responses for reads that accept outdated data. They come from callers without a token and are returned only to such callers. A
/// cached response is never older than a write through this proxy, and it expires after <see cref="MaxAge"/>, because other writes do not
/// pass through the proxy.
/// </summary>
internal sealed class RangeCache(TimeProvider clock)
{
    /// <summary>The maximum age of a response, from its request on. It also bounds how long a withdrawn right is served.</summary>
    public static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(1);

    private const int EntriesMax = 2048;

    /// <summary>The cache belongs to no call, so it must fit beside the memory budget.</summary>
    private static readonly long BytesMax = Math.Min(32 << 20, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 32);

    private readonly Lock _lock = new();
    private readonly Dictionary<ByteString, Entry> _byRequest = [];
    private readonly Dictionary<ByteString, List<Entry>> _ofOneKey = [];
    private readonly List<Entry> _ofRanges = [];

    /// <summary>All entries in the order in which they were added, which is nearly that of their expiry. Removed ones are skipped.</summary>
    private readonly Queue<Entry> _byAge = [];
    private long _bytes;

    /// <summary>Incremented when the cache is cleared.</summary>
    private long _era;

    /// <summary>The latest revision of a write through this proxy. An older response is not cached.</summary>
    private long _written;

    public int Count
    {
        get
        {
            lock (_lock)
                return _byRequest.Count;
        }
    }

    /// <summary>The current version of the cache, and the time. Read it before a request and pass it to <see cref="Add"/>.</summary>
    public (long Era, long Time) Now => (Volatile.Read(ref _era), clock.GetTimestamp());

    /// <summary>Gets the cached response to a request; null if there is none.</summary>
    /// <param name="request">The encoded request.</param>
    public RangeResponse? Find(ByteString request)
    {
        lock (_lock)
        {
            DropOld();
            return _byRequest.TryGetValue(request, out Entry? entry) && !IsOld(entry) ? entry.Response : null;
        }
    }

    /// <summary>Caches a response, unless the cache was cleared after the request. The response must not be changed afterwards.</summary>
    public void Add((long Era, long Time) asked, ByteString request, KeyRange range, RangeResponse response)
    {
        int bytes = request.Length + response.CalculateSize();
        lock (_lock)
        {
            if (asked.Era != _era || bytes > BytesMax || (response.Header?.Revision ?? 0) < _written)
                return;
            if (_byRequest.TryGetValue(request, out Entry? older))
                Remove(older);
            Entry entry = new(request, range, response, bytes, asked.Time);
            _byRequest[request] = entry;
            if (!range.IsSingle)
                _ofRanges.Add(entry);
            else if (_ofOneKey.TryGetValue(range.Key, out List<Entry>? same))
                same.Add(entry);
            else
                _ofOneKey[range.Key] = [entry];
            _byAge.Enqueue(entry);
            _bytes += bytes;
            DropOld();
        }
    }

    /// <summary>
    /// Removes responses that a write may have changed. Called before the write is sent and again after it, with its revision if it has
    /// one.
    /// </summary>
    public void Invalidate(IReadOnlyList<KeyRange> written, long revision)
    {
        lock (_lock)
        {
            _written = Math.Max(_written, revision);
            foreach (KeyRange range in written)
            {
                if (range.IsSingle && _ofOneKey.TryGetValue(range.Key, out List<Entry>? same))
                    RemoveAll([.. same]);
                else if (!range.IsSingle)
                    RemoveAll([.. _ofOneKey.Where(entries => range.Contains(entries.Key)).SelectMany(static entries => entries.Value)]);
                RemoveAll([.. _ofRanges.Where(entry => entry.Range.Meets(range))]);
            }
        }
    }

    /// <summary>Clears the cache, because permissions have changed or the history was compacted.</summary>
    public void Clear()
    {
        lock (_lock)
        {
            _byRequest.Clear();
            _ofOneKey.Clear();
            _ofRanges.Clear();
            _byAge.Clear();
            _bytes = 0;
            _era++;
        }
    }

    private bool IsOld(Entry entry) => clock.GetElapsedTime(entry.Since) >= MaxAge;

    private void DropOld()
    {
        while (_byAge.TryPeek(out Entry? oldest) && (oldest.IsGone || _byRequest.Count > EntriesMax || _bytes > BytesMax || IsOld(oldest)))
        {
            _byAge.Dequeue();
            if (!oldest.IsGone)
                Remove(oldest);
        }
    }

    private void RemoveAll(Entry[] entries)
    {
        foreach (Entry entry in entries)
            Remove(entry);
    }

    private void Remove(Entry entry)
    {
        entry.Drop();
        _bytes -= entry.Bytes;
        _byRequest.Remove(entry.Request);
        if (!entry.Range.IsSingle)
        {
            _ofRanges.Remove(entry);
            return;
        }

        List<Entry> same = _ofOneKey[entry.Range.Key];
        same.Remove(entry);
        if (same.Count == 0)
            _ofOneKey.Remove(entry.Range.Key);
    }

    private sealed class Entry(ByteString request, KeyRange range, RangeResponse response, int bytes, long since)
    {
        public ByteString Request => request;

        public KeyRange Range => range;

        /// <summary>The response; null if the entry was removed and is only left in the queue.</summary>
        public RangeResponse? Response { get; private set; } = response;

        public int Bytes => bytes;

        public long Since => since;

        public bool IsGone => Response is null;

        public void Drop() => Response = null;
    }
}
