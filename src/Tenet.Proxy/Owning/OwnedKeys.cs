using Google.Protobuf;
using Google.Protobuf.Collections;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Proxy.Keys;

namespace Tenet.Proxy.Owning;

/// <summary>
/// The keys that this proxy owns, with their cached values. A value is returned only while the session's lease certainly exists, no write
/// of this proxy to the key is running, and the key was not released. Therefore it is the value that the servers would return.
/// </summary>
/// <param name="keys">Converts keys to leasing keys.</param>
/// <param name="rest">How long a key is not requested after it was released or could not be acquired.</param>
/// <param name="clock">The clock for the lease and for that pause.</param>
internal sealed class OwnedKeys(LeasingKeys keys, TimeSpan rest, TimeProvider clock)
{
    /// <summary>The maximum number of owned keys. A client that reads many keys once must not fill the memory or the store.</summary>
    private const int KeysMax = 64 * 1024;

    private const long BytesMax = 64 << 20;

    private readonly Lock _lock = new();
    private readonly Dictionary<ByteString, OwnedKey> _keys = [];
    private readonly Dictionary<ByteString, long> _resting = [];

    /// <summary>The ranges that are being written.</summary>
    private readonly List<KeyRange> _written = [];
    private long _bytes;
    private long _lease;
    private long _since;
    private TimeSpan _time;

    /// <summary>The leases of this and earlier sessions. Keys of earlier sessions are not cached.</summary>
    private readonly HashSet<long> _leases = [];

    public bool IsEmpty
    {
        get
        {
            lock (_lock)
                return _keys.Count == 0;
        }
    }

    /// <summary>True if the session's lease certainly exists.</summary>
    public bool IsLive
    {
        get
        {
            lock (_lock)
                return IsLiveNow();
        }
    }

    /// <summary>Starts a session, or records a renewal of its lease.</summary>
    /// <param name="lease">The lease.</param>
    /// <param name="since">The time at which the lease was requested: its time to live started after that.</param>
    /// <param name="time">The time to live.</param>
    public void Live(long lease, long since, TimeSpan time)
    {
        lock (_lock)
        {
            _leases.Add(lease);
            (_lease, _since, _time) = (lease, since, time - Margin(time));
        }
    }

    /// <summary>Ends the session: no key is owned any more.</summary>
    public void End()
    {
        lock (_lock)
        {
            _lease = 0;
            Clear();
        }
    }

    /// <summary>Gets the cached value of a key; null if the servers must be asked. It must not be changed.</summary>
    public RangeResponse? Find(ByteString key)
    {
        lock (_lock)
            return IsLiveNow() && _keys.TryGetValue(key, out OwnedKey? owned) ? owned.Answer : null;
    }

    /// <summary>Starts to acquire a key; null if that is not possible now.</summary>
    /// <param name="key">The key.</param>
    /// <param name="removed">A key that was removed to make space and must be released.</param>
    public KeyRequest? Ask(ByteString key, out OwnedKey? removed)
    {
        removed = null;
        lock (_lock)
        {
            if (!IsLiveNow())
                return null;
            if (!_keys.TryGetValue(key, out OwnedKey? owned))
            {
                if ((_resting.TryGetValue(key, out long since) && clock.GetElapsedTime(since) < rest) || _written.Exists(range => range.Contains(key)))
                    return null;
                if (_keys.Count >= KeysMax || _bytes >= BytesMax)
                {
                    removed = _keys.Values.FirstOrDefault(static other => other is { Revision: > 0, Writes: 0 });
                    if (removed is null)
                        return null;
                    Remove(removed);
                }

                _keys[key] = owned = new OwnedKey(key);
            }

            if (owned.IsAsked || owned.Writes > 0)
                return null;
            owned.IsAsked = true;
            return new KeyRequest(owned, owned.Changes, owned.Revision, _lease);
        }
    }

    /// <summary>Records that a key was acquired.</summary>
    /// <param name="question">The request.</param>
    /// <param name="revision">The revision since which it is owned.</param>
    /// <param name="answer">The value.</param>
    public void Answered(KeyRequest question, long revision, RangeResponse answer)
    {
        OwnedKey owned = question.Owned;
        lock (_lock)
        {
            owned.IsAsked = false;
            if (!IsHere(owned))
                return;
            owned.Revision = revision;
            if (owned.LostAt > revision)
                Remove(owned);
            // A key with a lease is not cached: it may disappear with the lease at any time.
            else if (owned.Changes == question.Changes && owned.Writes == 0 && answer.Kvs.All(static pair => pair.Lease == 0))
                Keep(owned, answer);
        }
    }

    /// <summary>Records a failed request: the value is unknown, and the key is not owned if it was not before.</summary>
    public void NotAnswered(KeyRequest question)
    {
        lock (_lock)
        {
            question.Owned.IsAsked = false;
            if (question.Revision == 0)
                Remove(question.Owned);
        }
    }

    /// <summary>Records that a key is no longer owned.</summary>
    public void Lost(OwnedKey owned)
    {
        lock (_lock)
            Remove(owned);
    }

    /// <summary>Records that a key was taken away at this revision, if it was owned before.</summary>
    public void LostAt(ByteString key, long revision)
    {
        lock (_lock)
        {
            if (!_keys.TryGetValue(key, out OwnedKey? owned))
                return;
            owned.LostAt = revision;
            if (owned.Revision > 0 && owned.Revision < revision)
                Remove(owned);
        }
    }

    /// <summary>Releases a key that is owned since this revision or being requested. It is no longer answered from the cache.</summary>
    public void Release(ByteString key, long revision)
    {
        lock (_lock)
        {
            if (_keys.TryGetValue(key, out OwnedKey? owned) && owned.Revision <= revision)
                Remove(owned);
        }
    }

    /// <summary>True if a lease belongs to a session of this proxy.</summary>
    public bool IsOwn(long lease)
    {
        lock (_lock)
            return _leases.Contains(lease);
    }

    /// <summary>True if a key is certainly owned with the leasing key of this revision.</summary>
    public bool Owns(ByteString key, long revision)
    {
        lock (_lock)
            return _keys.TryGetValue(key, out OwnedKey? owned) && owned.Revision == revision;
    }

    /// <summary>Starts a write: the keys that it may change are not answered from the cache until it has ended.</summary>
    public PendingWrite BeginWrite(IReadOnlyList<KeyRange> written)
    {
        List<OwnedKey> own = [];
        RepeatedField<Compare> guards = [];
        HashSet<KeyRange> guarded = [];
        lock (_lock)
        {
            foreach (KeyRange range in written)
            {
                if (!guarded.Add(range))
                    continue;
                // The write changes leasing keys themselves, so it is unknown which keys are still owned.
                if (keys.All.Meets(range))
                    Clear();
                long revision = 0;
                if (!range.IsSingle)
                {
                    // No key of a range may be owned during the write, not even by this proxy, because its leasing keys could not be
                    // distinguished from others.
                    foreach (OwnedKey inside in _keys.Values.Where(owned => range.Contains(owned.Key)).ToList())
                        Remove(inside);
                    _written.Add(range);
                }
                else if (_keys.TryGetValue(range.Key, out OwnedKey? owned))
                {
                    revision = owned.Revision;
                    own.Add(owned);
                }

                KeyRange leasing = keys.Of(range);
                guards.Add(new Compare
                {
                    Key = leasing.Key,
                    RangeEnd = leasing.End,
                    Target = Compare.Types.CompareTarget.Create,
                    Result = Compare.Types.CompareResult.Less,
                    CreateRevision = revision + 1,
                });
            }

            foreach (OwnedKey owned in own)
            {
                owned.Writes++;
                Change(owned);
            }
        }

        return new PendingWrite(own, [.. guarded.Where(static range => !range.IsSingle)], guards);
    }

    /// <summary>Ends a write.</summary>
    /// <param name="write">The write.</param>
    /// <param name="isCertain">
    /// True if the result is known. Otherwise the write may still be executed later, so its keys are no longer owned.
    /// </param>
    /// <returns>
    /// The keys whose leasing keys must be deleted, so that the next owner's leasing key is newer than the condition of the write.
    /// </returns>
    public IReadOnlyList<OwnedKey> EndWrite(PendingWrite write, bool isCertain)
    {
        lock (_lock)
        {
            foreach (KeyRange range in write.Ranges)
                _written.Remove(range);
            foreach (OwnedKey owned in write.Own)
            {
                owned.Writes--;
                Change(owned);
                if (!isCertain)
                    Remove(owned);
            }

            return isCertain ? [] : [.. write.Own.Where(static owned => owned.Revision > 0)];
        }
    }

    /// <summary>Discards all cached values, because they may have changed unnoticed. The keys stay owned.</summary>
    public void Forget()
    {
        lock (_lock)
        {
            foreach (OwnedKey owned in _keys.Values)
                Change(owned);
        }
    }

    /// <summary>Removes keys whose pause is over.</summary>
    public void Sweep()
    {
        lock (_lock)
        {
            foreach ((ByteString key, long since) in _resting.ToList())
            {
                if (clock.GetElapsedTime(since) >= rest)
                    _resting.Remove(key);
            }
        }
    }

    /// <summary>A safety margin for differences between clocks.</summary>
    private static TimeSpan Margin(TimeSpan time) => time / 10 < TimeSpan.FromSeconds(1) ? time / 10 : TimeSpan.FromSeconds(1);

    private void Change(OwnedKey owned)
    {
        if (IsHere(owned))
            Keep(owned, null);
        owned.Changes++;
    }

    private void Keep(OwnedKey owned, RangeResponse? answer)
    {
        _bytes += (answer?.CalculateSize() ?? 0) - (owned.Answer?.CalculateSize() ?? 0);
        owned.Answer = answer;
    }

    private void Clear()
    {
        _keys.Clear();
        _bytes = 0;
    }

    private bool IsLiveNow() => _lease != 0 && clock.GetElapsedTime(_since) < _time;

    private bool IsHere(OwnedKey owned) => _keys.TryGetValue(owned.Key, out OwnedKey? here) && ReferenceEquals(here, owned);

    private void Remove(OwnedKey owned)
    {
        if (!IsHere(owned))
            return;
        Keep(owned, null);
        _keys.Remove(owned.Key);
        _resting[owned.Key] = clock.GetTimestamp();
    }
}
