using System.Runtime.InteropServices;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Apply;

namespace Tenet.Server.Messages;

/// <summary>
/// What became of the recent writes that had an ID (docs/spec/writes.md). It has every ID that was applied here after its horizon. Whatever makes it forget
/// raises the horizon, so "not in the table" never passes for "not applied". The apply loop adds to it, and any thread reads.
/// </summary>
/// <param name="clock">Only decides when to forget.</param>
/// <param name="countMax">Gives the number of outcomes that fit.</param>
internal sealed class WriteOutcomes(TimeProvider clock, Func<int> countMax)
{
    /// <summary>The memory of an outcome, in a dictionary that has just doubled.</summary>
    public const int EntryBytes = 2 * SlotBytes;

    private const int SlotBytes = 72;

    /// <summary>An outcome stays at least this long if there is space. No client waits as long for a write.</summary>
    private static readonly TimeSpan KeptFor = TimeSpan.FromMinutes(5);

    private readonly Lock _lock = new();

    // The older half is dropped as a whole, so no outcome needs a place in a queue.
    private Dictionary<WriteKey, WriteOutcome> _older = new(Keys);
    private Dictionary<WriteKey, WriteOutcome> _newer = new(Keys);
    private ulong _olderEnd;
    private long _newerSince = clock.GetTimestamp();
    private ulong _horizon;

    /// <summary>Clients choose the IDs, so each part goes into the runtime's seeded hash by itself.</summary>
    public static EqualityComparer<WriteKey> Keys { get; } = EqualityComparer<WriteKey>.Create(
        static (one, other) => one == other, static key => HashCode.Combine((uint)key.Id, (uint)(key.Id >> 32), (uint)(key.Id >> 64), (uint)(key.Id >> 96), key.User));

    /// <summary>For the apply loop.</summary>
    public long Bytes => (long)(_older.Capacity + _newer.Capacity) * SlotBytes;

    /// <summary>Gives up any claim about the entries up to an index.</summary>
    public void StartAfter(ulong index)
    {
        lock (_lock)
            _horizon = Math.Max(_horizon, index);
    }

    /// <summary>Must come before the applied index reaches the entry.</summary>
    public void Add(WriteKey key, ulong index, WriteOutcome outcome)
    {
        bool turnsOver = _newer.Count >= countMax() / 2 || clock.GetElapsedTime(_newerSince) > KeptFor;
        lock (_lock)
        {
            if (turnsOver)
                TurnOver(index - 1);
            _newer[key] = outcome;
        }
    }

    /// <returns>Null if the table does not have the ID.</returns>
    public WriteOutcome? Find(WriteKey key)
    {
        lock (_lock)
            return _newer.TryGetValue(key, out WriteOutcome found) || _older.TryGetValue(key, out found) ? found : null;
    }

    /// <summary>True if it is certain that no entry after an index, up to the applied one, has the ID.</summary>
    public bool IsAbsentAfter(ulong index, WriteKey key)
    {
        lock (_lock)
            return index >= _horizon && !_newer.ContainsKey(key) && !_older.ContainsKey(key);
    }

    private void TurnOver(ulong newerEnd)
    {
        if (_older.Count > 0)
            _horizon = Math.Max(_horizon, _olderEnd);
        (_older, _olderEnd) = (_newer, newerEnd);
        (_newer, _newerSince) = (new(Keys), clock.GetTimestamp());
    }
}

/// <summary>As much of a write's result as the history of keys cannot tell.</summary>
/// <param name="Fingerprint">That of its <see cref="WriteNote"/>.</param>
/// <param name="Revision">The store's revision after it; 0 if the result is unknown, because the database had the entry before this start.</param>
/// <param name="HasChanged">True if that revision is its own.</param>
/// <param name="Succeeded">The branch of a transaction.</param>
/// <param name="Detail">Its <see cref="EtcdError"/>, or the <see cref="GrantedLease"/>; otherwise null.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct WriteOutcome(uint Fingerprint, long Revision = 0, bool HasChanged = false, bool Succeeded = false, object? Detail = null)
{
    public long RevisionBefore => HasChanged ? Revision - 1 : Revision;

    public static WriteOutcome Of(WriteNote write, in ApplyOutcome applied, long revisionBefore, long revision) => applied switch
    {
        { Response: LeaseGrantResponse grant } => new(write.Fingerprint, revision, Detail: new GrantedLease(grant.ID, grant.TTL)),
        { Response: { } response } => new(write.Fingerprint, revision, revision != revisionBefore, response is TxnResponse { Succeeded: true }),
        { Error: { } refusal } => new(write.Fingerprint, revision, Detail: refusal),
        _ => new(write.Fingerprint),
    };
}

internal sealed record GrantedLease(long Id, long Ttl);
