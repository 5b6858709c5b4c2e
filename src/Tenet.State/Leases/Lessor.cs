using System.Buffers.Binary;
using Google.Protobuf;
using Tenet.Foundation;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Backends;
using Tenet.State.Mvcc;
using LeaseRecord = Tenet.Protocol.Leasepb.Lease;

namespace Tenet.State.Leases;

/// <summary>All leases of a member with their keys (docs/spec/api.md, 2.4; docs/spec/storage.md, 5.4).</summary>
/// <remarks>
/// <para>
/// Grants, revocations and checkpoints come from the log and are the same on every member. Expiry times are not: only the primary (the leader)
/// measures time, and other members keep every expiry at "never". A renewal changes only the primary's expiry; after a leader change every lease
/// starts over.
/// </para>
/// <para>
/// The lessor has no clock. Each call that needs the time gets <c>now</c>, a reading of the member's monotonic clock, the same clock in every call.
/// A lease is never returned for revocation before its expiry.
/// </para>
/// <para>
/// Methods marked "apply thread" write to the backend and must run on that thread; all others may run on any thread.
/// The lock is a leaf: nothing is called while it is held.
/// </para>
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Lessor : ILeaseAttachments
{
    /// <summary>The maximum time to live in seconds.</summary>
    public const long TtlMaxSeconds = 9_000_000_000;

    /// <summary>The maximum number of checkpoints in one log entry.</summary>
    public const int CheckpointsPerEntryMax = 1000;

    /// <summary>How many leases are taken from the queue or moved in it while the lock is held once. Renewals and writes wait meanwhile.</summary>
    private const int StepsMax = 512;

    /// <summary>The heap of a lease: its object, its place in the dictionary and in the queue, and the set of its keys.</summary>
    internal const int LeaseBytes = 240;

    /// <summary>The heap of an attached key besides its bytes: its place in the dictionary and in its lease's set, and the head of its array.</summary>
    internal const int AttachmentBytes = 136;

    /// <summary>The keys of a lease with less memory can be deleted under any memory limit.</summary>
    private const int LargeLeaseBytes = 256 * 1024;

    private readonly Lock _lock = new();
    private readonly Backend _backend;
    private readonly LessorOptions _options;

    // Enumerated only where the order does not matter; otherwise the result is sorted.
    private Dictionary<long, Lease> _leases = [];
    private Dictionary<ReadOnlyMemory<byte>, long> _leaseByKey = new(KeyBytes.Instance);
    private Dictionary<ReadOnlyMemory<byte>, long>.AlternateLookup<ReadOnlySpan<byte>> _leaseByKeyBytes;
    private SortedSet<(TimeSpan At, long Id)> _due = [];
    private SortedSet<(TimeSpan At, long Id)> _checkpointDue = [];
    private HashSet<Lease> _large = [];
    private long _memoryBytes;
    private int _withKeys;
    private bool _primary;

    /// <summary>
    /// Reads the stored leases. They do not expire until <see cref="Promote"/>. Their keys are attached when the key-value store is
    /// restored.
    /// </summary>
    public Lessor(Backend backend, LessorOptions options)
    {
        _backend = backend;
        _options = options;
        _leaseByKeyBytes = _leaseByKey.GetAlternateLookup<ReadOnlySpan<byte>>();
        Recover();
    }

    /// <summary>The number of leases.</summary>
    public int Count
    {
        get
        {
            lock (_lock)
                return _leases.Count;
        }
    }

    /// <inheritdoc cref="LessorOptions.ExpiriesPerSecond"/>
    [Obsolete("It has no effect: leases are revoked as fast as the member applies entries.")]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public int ExpiriesPerSecond => _options.ExpiriesPerSecond;

    /// <summary>True if this member measures time, because it is the leader.</summary>
    public bool IsPrimary
    {
        get
        {
            lock (_lock)
                return _primary;
        }
    }

    /// <summary>
    /// True if the cluster version is 3.6 or later, so that all members store the remaining time of checkpoints. Apply thread.
    /// </summary>
    public bool ClusterStoresCheckpoints { get; set; }

    /// <summary>Counts grants and revocations; null if nobody reads the counts. Set it before the first one.</summary>
    internal LeaseMetrics? Metrics { get; set; }

    /// <summary>An estimate of the heap that the leases and their attached keys use. It takes no lock.</summary>
    internal long MemoryBytes => Volatile.Read(ref _memoryBytes);

    /// <summary>The number of leases without keys.</summary>
    internal int UnusedCount
    {
        get
        {
            lock (_lock)
                return _leases.Count - _withKeys;
        }
    }

    /// <summary>Grants a lease; apply thread. A time to live below the minimum is raised to it.</summary>
    /// <param name="id">The lease ID: any number but 0, including negative ones.</param>
    /// <param name="ttlSeconds">The requested time to live.</param>
    /// <param name="now">The member's monotonic time.</param>
    /// <param name="grantedSeconds">The granted time to live.</param>
    /// <returns>Null, or the error: the ID is 0 or exists, or the time to live is above <see cref="TtlMaxSeconds"/>.</returns>
    public EtcdError? Grant(LeaseId id, long ttlSeconds, TimeSpan now, out long grantedSeconds)
    {
        grantedSeconds = 0;
        if (id == 0)
            return EtcdErrors.LeaseNotFound;
        if (ttlSeconds > TtlMaxSeconds)
            return EtcdErrors.LeaseTtlTooLarge;

        Lease lease = new(id, Math.Max(ttlSeconds, _options.TtlMinSeconds));
        lock (_lock)
        {
            if (!_leases.TryAdd(id, lease))
                return EtcdErrors.LeaseExists;
            ChargeNeedsLock(LeaseBytes);
            if (_primary)
                CountFromNeedsLock(lease, now + lease.FreshCount, now);
        }

        Store(lease);
        Metrics?.AddGrant(lease.TtlSeconds);
        grantedSeconds = lease.TtlSeconds;
        return null;
    }

    /// <summary>Grants a lease.</summary>
    [Obsolete("Use the form with a LeaseId.")]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public EtcdError? Grant(long id, long ttlSeconds, TimeSpan now, out long grantedSeconds) => Grant(new LeaseId(id), ttlSeconds, now, out grantedSeconds);

    /// <summary>
    /// Removes a lease after the caller has deleted its keys in the same entry; apply thread. Returns false if it does not exist.
    /// </summary>
    public bool Remove(long id)
    {
        TaskCompletionSource? gone;
        lock (_lock)
        {
            if (!_leases.Remove(id, out Lease? lease))
                return false;
            Trim(_leases);
            _due.Remove((lease.OfferAt, id));
            _checkpointDue.Remove((lease.CheckpointAt, id));
            ChargeNeedsLock(-LeaseBytes);
            ChargeNeedsLock(lease, -lease.AttachedBytes);
            gone = lease.Gone;
            if (lease.Keys is not null)
            {
                foreach (ReadOnlyMemory<byte> key in lease.Keys)
                    _leaseByKey.Remove(key);
            }
        }

        Span<byte> storedId = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(storedId, id);
        _backend.Delete(Bucket.Lease, storedId);
        Metrics?.AddRevocation();
        gone?.TrySetResult();
        return true;
    }

    /// <summary>
    /// Stores the remaining time of a lease; apply thread. An unknown lease is ignored, because it may have been revoked.
    /// </summary>
    public void Checkpoint(LeaseId id, long remainingSeconds, TimeSpan now)
    {
        Lease? lease;
        lock (_lock)
        {
            if (!_leases.TryGetValue(id, out lease))
                return;
            lease.CheckpointSeconds = remainingSeconds;
            lease.HasCheckpointUnderWay = false;

            // Only a renewal clears a checkpoint. A former leader that has forwarded this entry may promise the full time to live.
            if (_primary && remainingSeconds == 0 && lease.Expiry > now)
                RenewNeedsLock(lease, now);
            if (_primary)
                ScheduleCheckpointNeedsLock(lease, now);
        }

        if (ClusterStoresCheckpoints || _options.PersistCheckpoints)
            Store(lease);
    }

    /// <summary>Stores the remaining time of a lease.</summary>
    [Obsolete("Use the form with a LeaseId.")]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public void Checkpoint(long id, long remainingSeconds, TimeSpan now) => Checkpoint(new LeaseId(id), remainingSeconds, now);

    /// <summary>Renews a lease.</summary>
    public RenewOutcome Renew(long id, TimeSpan now)
    {
        lock (_lock)
        {
            if (!_primary)
                return new RenewOutcome(RenewStatus.NotPrimary);
            if (!_leases.TryGetValue(id, out Lease? lease))
                return new RenewOutcome(RenewStatus.NotFound);
            if (lease.Expiry <= now)
            {
                // Its revocation may be in the log already, so it must not be renewed.
                lease.Gone ??= new TaskCompletionSource(
                    _options.CompleteOnPool ? TaskCreationOptions.RunContinuationsAsynchronously : TaskCreationOptions.None);
                return new RenewOutcome(RenewStatus.Expired, Gone: lease.Gone.Task);
            }

            // Only the entry that clears a checkpoint removes it, on all members: if proposing the entry fails, the next renewal requests
            // it again. That holds with checkpoints turned off too, because the next leader counts from one that is left.
            RenewNeedsLock(lease, now);
            return new RenewOutcome(RenewStatus.Renewed, lease.TtlSeconds, lease.CheckpointSeconds > 0 || lease.HasCheckpointUnderWay);
        }
    }

    /// <summary>Gets the state of a lease; null if it does not exist.</summary>
    public LeaseTimeToLive? TimeToLive(long id, bool withKeys, TimeSpan now)
    {
        lock (_lock)
        {
            if (!_leases.TryGetValue(id, out Lease? lease))
                return null;
            long remaining = _primary ? (lease.Expiry - now).Ticks / TimeSpan.TicksPerSecond : 0;
            return new LeaseTimeToLive(remaining, lease.TtlSeconds, _primary, withKeys ? KeysNeedsLock(lease) : []);
        }
    }

    /// <summary>Gets the IDs of all leases, ordered by expiry, then by ID.</summary>
    public IReadOnlyList<long> Ids()
    {
        Lease[] leases;
        (TimeSpan Expiry, long Id)[] order;
        lock (_lock)
        {
            leases = [.. _leases.Values];
            order = new (TimeSpan, long)[leases.Length];
            for (int i = 0; i < leases.Length; i++)
                order[i] = (leases[i].Expiry, leases[i].Id);
        }

        Array.Sort(order);
        var ids = new long[order.Length];
        for (int i = 0; i < ids.Length; i++)
            ids[i] = order[i].Id;
        return ids;
    }

    /// <summary>Gets the keys of a lease in key order; empty if there are none or the lease does not exist.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> KeysOf(long id)
    {
        lock (_lock)
            return _leases.TryGetValue(id, out Lease? lease) ? KeysNeedsLock(lease) : [];
    }

    /// <summary>The number of keys of a lease; 0 if it does not exist.</summary>
    internal int KeyCountOf(long id)
    {
        lock (_lock)
            return _leases.GetValueOrDefault(id)?.Keys?.Count ?? 0;
    }

    /// <summary>
    /// Gets expired leases, ordered by expiry, at most <paramref name="countMax"/>. The caller revokes them through the log. A lease that
    /// was not revoked is returned again after <see cref="LessorOptions.RevokeRetry"/>.
    /// </summary>
    public IReadOnlyList<long> ExpiredUpTo(TimeSpan now, int countMax)
    {
        List<ExpiredLease> expired = new();
        bool more = true;
        while (more && expired.Count < countMax)
            more = TakeExpired(now, expired, countMax - expired.Count);
        return expired.ConvertAll(static lease => lease.Id.Value);
    }

    /// <summary>One step of <see cref="ExpiredUpTo"/>, which holds the lock only briefly however many leases are due.</summary>
    /// <returns>True if more may be due, even if none was added: renewed leases take a step too.</returns>
    internal bool TakeExpired(TimeSpan now, List<ExpiredLease> expired, int countMax = StepsMax)
    {
        lock (_lock)
        {
            for (int step = 0; step < Math.Min(countMax, StepsMax); step++)
            {
                if (FirstDueNeedsLock(_due, now) is not { } lease)
                    return false;
                bool renewed = lease.OfferAt < lease.Expiry;
                if (!renewed)
                    expired.Add(ExpiredNeedsLock(lease));
                OfferNeedsLock(lease, renewed ? lease.Expiry : now + _options.RevokeRetry);
            }
        }

        return true;
    }

    /// <summary>True if <see cref="TakeExpired"/> would find a lease, or has more renewed ones to pass first than one step takes.</summary>
    internal bool HasExpired(TimeSpan now)
    {
        lock (_lock)
            return _due.TakeWhile(due => due.At <= now).Index().Any(due => due.Index == StepsMax || _leases[due.Item.Id].Expiry <= now);
    }

    /// <summary>Gets a lease if it has expired; null if it is gone, has been granted again, or this member does not measure time.</summary>
    internal ExpiredLease? IfExpired(long id, TimeSpan now)
    {
        lock (_lock)
            return _leases.TryGetValue(id, out Lease? lease) && lease.Expiry <= now ? ExpiredNeedsLock(lease) : null;
    }

    /// <summary>
    /// Gets due checkpoints, at most <paramref name="countMax"/>. The caller proposes them. Empty unless checkpoints are enabled and this
    /// member measures time.
    /// </summary>
    public IReadOnlyList<LeaseCheckpoint> DueCheckpoints(TimeSpan now, int countMax = CheckpointsPerEntryMax)
    {
        List<LeaseCheckpoint> due = new();
        lock (_lock)
        {
            while (due.Count < countMax && FirstDueNeedsLock(_checkpointDue, now) is { } lease)
            {
                _checkpointDue.Remove((lease.CheckpointAt, lease.Id));
                lease.CheckpointAt = Lease.Never;
                if (lease.Expiry <= now)
                    continue;

                long remaining = ((lease.Expiry - now).Ticks + TimeSpan.TicksPerSecond - 1) / TimeSpan.TicksPerSecond;
                if (remaining >= lease.TtlSeconds)
                    continue;
                lease.HasCheckpointUnderWay = true;
                due.Add(new LeaseCheckpoint { ID = lease.Id, RemainingTTL = remaining });
            }
        }

        return due;
    }

    /// <summary>
    /// Starts to measure time on this member, which has become the leader; apply thread. Each lease gets its time to live (or the remaining
    /// time of its checkpoint) plus <paramref name="extend"/>, for renewals that a former leader still grants. If this member measures
    /// time already, no lease expires earlier than before.
    /// </summary>
    public void Promote(TimeSpan now, TimeSpan extend)
    {
        Lease[] leases;
        (TimeSpan At, long Id)[] expiries;
        lock (_lock)
        {
            leases = [.. _leases.Values];
            expiries = new (TimeSpan, long)[leases.Length];
            for (int i = 0; i < leases.Length; i++)
                expiries[i] = (now + leases[i].FreshCount + extend, leases[i].Id);
        }

        // The queues are built without the lock, which reads and writes of keys need. Only this thread adds and removes leases.
        TimeSpan checkpointAt = now + _options.CheckpointInterval;
        SortedSet<(TimeSpan At, long Id)> due = new(expiries);
        SortedSet<(TimeSpan At, long Id)> checkpointDue = new(expiries.Where(HasCheckpoint).Select(expiry => (checkpointAt, expiry.Id)));
        lock (_lock)
        {
            _primary = true;
            _due = due;
            _checkpointDue = checkpointDue;
            for (int i = 0; i < leases.Length; i++)
            {
                Lease lease = leases[i];
                lease.OfferAt = expiries[i].At;
                lease.CheckpointAt = HasCheckpoint(expiries[i]) ? checkpointAt : Lease.Never;
                if (lease.Expiry == Lease.Never || lease.Expiry < lease.OfferAt)
                    lease.Expiry = lease.OfferAt;
            }
        }

        bool HasCheckpoint((TimeSpan At, long Id) expiry) => _options.Checkpoints && expiry.At - extend > checkpointAt;
    }

    /// <summary>Stops measuring time on this member: leases do not expire here, and waits for revocations end.</summary>
    public void Demote()
    {
        List<TaskCompletionSource> waiting;
        lock (_lock)
        {
            if (!_primary)
                return;
            waiting = StopCountingNeedsLock();
        }

        foreach (TaskCompletionSource gone in waiting)
            gone.TrySetResult();
    }

    /// <summary>
    /// Replaces the leases with those of another lessor, which were read from a leader's snapshot with their keys; apply thread. A member that
    /// receives a snapshot is not the leader, so it does not measure time.
    /// </summary>
    internal void Replace(Lessor received)
    {
        List<TaskCompletionSource> waiting;
        lock (_lock)
        {
            waiting = StopCountingNeedsLock();
            _leases = received._leases;
            _leaseByKey = received._leaseByKey;
            _leaseByKeyBytes = received._leaseByKeyBytes;
            _large = received._large;
            Volatile.Write(ref _memoryBytes, received.MemoryBytes);
            _withKeys = received._withKeys;
        }

        foreach (TaskCompletionSource gone in waiting)
            gone.TrySetResult();
    }

    /// <summary>The lease whose keys take the most memory; zeros if all leases are small.</summary>
    internal (long Id, long Bytes) Largest()
    {
        lock (_lock)
            return _large.MaxBy(static lease => (lease.AttachedBytes, lease.Id.Value)) is { } largest ? (largest.Id.Value, largest.AttachedBytes) : default;
    }

    /// <summary>Creates a lessor with the leases of another backend and the same options.</summary>
    internal Lessor Read(Backend received) => new(received, _options);

    /// <inheritdoc/>
    public bool Exists(long lease)
    {
        lock (_lock)
            return _leases.ContainsKey(lease);
    }

    /// <inheritdoc/>
    public long LeaseOf(ReadOnlySpan<byte> key)
    {
        lock (_lock)
            return _leaseByKey.Count > 0 && _leaseByKeyBytes.TryGetValue(key, out long lease) ? lease : 0;
    }

    /// <inheritdoc/>
    public bool Attach(long lease, ReadOnlyMemory<byte> key)
    {
        lock (_lock)
        {
            if (!_leases.TryGetValue(lease, out Lease? found))
                return false;
            DetachNeedsLock(key.Span);
            (found.Keys ??= new SortedSet<ReadOnlyMemory<byte>>(KeyBytes.Instance)).Add(key);
            _leaseByKey.Add(key, lease);
            ChargeNeedsLock(found, AttachmentBytes + key.Length);
            return true;
        }
    }

    /// <inheritdoc/>
    public void Detach(long lease, ReadOnlySpan<byte> key)
    {
        lock (_lock)
        {
            if (_leaseByKeyBytes.TryGetValue(key, out long attached) && attached == lease)
                DetachNeedsLock(key);
        }
    }

    private void Recover()
    {
        using BackendRead read = _backend.OpenRead();
        BackendCursor cursor = read.Scan(Bucket.Lease, []);
        while (cursor.MoveNext())
        {
            LeaseRecord record = Read(cursor.Value);
            _leases[record.ID] = new Lease(new LeaseId(record.ID), Math.Max(record.TTL, _options.TtlMinSeconds)) { CheckpointSeconds = record.RemainingTTL };
        }

        _memoryBytes = (long)_leases.Count * LeaseBytes;
    }

    /// <summary>A dictionary keeps its largest size, which <see cref="MemoryBytes"/> does not count.</summary>
    private static void Trim<TKey, TValue>(Dictionary<TKey, TValue> items)
        where TKey : notnull
    {
        if (items.Capacity > 4 * (items.Count + StepsMax))
            items.TrimExcess(2 * items.Count);
    }

    private static LeaseRecord Read(ReadOnlySpan<byte> stored)
    {
        try
        {
            return LeaseRecord.Parser.ParseChecked(stored);
        }
        catch (InvalidProtocolBufferException)
        {
            throw new CorruptionException("bucket lease of the db file", 0, "an encoded Lease", Convert.ToHexStringLower(stored));
        }
    }

    private void Store(Lease lease)
    {
        Span<byte> key = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(key, lease.Id);
        LeaseRecord record = new() { ID = lease.Id, TTL = lease.TtlSeconds, RemainingTTL = lease.CheckpointSeconds };
        _backend.Put(Bucket.Lease, key, record.ToByteArray());
    }

    // Returns the waits for revocations that this member will not do. They are completed after the lock is released.
    private List<TaskCompletionSource> StopCountingNeedsLock()
    {
        List<TaskCompletionSource> waiting = new();
        _primary = false;
        _due.Clear();
        _checkpointDue.Clear();
        foreach (Lease lease in _leases.Values)
        {
            lease.Expiry = lease.OfferAt = lease.CheckpointAt = Lease.Never;
            if (lease.Gone is { } gone)
                waiting.Add(gone);
            lease.Gone = null;
        }

        return waiting;
    }

    // A renewal keeps what Promote has added: a former leader may still grant a later one.
    private void RenewNeedsLock(Lease lease, TimeSpan now)
    {
        TimeSpan expiry = now + TimeSpan.FromSeconds(lease.TtlSeconds);
        CountFromNeedsLock(lease, expiry > lease.Expiry ? expiry : lease.Expiry, now);
    }

    private void CountFromNeedsLock(Lease lease, TimeSpan expiry, TimeSpan now)
    {
        lease.Expiry = expiry;

        // A renewed lease keeps its position in the queue until TakeExpired reaches and moves it: most are renewed several times before that.
        if (lease.OfferAt > expiry)
            OfferNeedsLock(lease, expiry);
        ScheduleCheckpointNeedsLock(lease, now);
    }

    private void OfferNeedsLock(Lease lease, TimeSpan at)
    {
        _due.Remove((lease.OfferAt, lease.Id));
        lease.OfferAt = at;
        _due.Add((at, lease.Id));
    }

    private Lease? FirstDueNeedsLock(SortedSet<(TimeSpan At, long Id)> queue, TimeSpan now) =>
        queue.Count > 0 && queue.Min is var first && first.At <= now ? _leases[first.Id] : null;

    private void ChargeNeedsLock(long bytes) => Volatile.Write(ref _memoryBytes, _memoryBytes + bytes);

    private void ScheduleCheckpointNeedsLock(Lease lease, TimeSpan now)
    {
        if (!_options.Checkpoints)
            return;
        _checkpointDue.Remove((lease.CheckpointAt, lease.Id));
        lease.CheckpointAt = Lease.Never;
        if (lease.FreshCount <= _options.CheckpointInterval)
            return;
        lease.CheckpointAt = now + _options.CheckpointInterval;
        _checkpointDue.Add((lease.CheckpointAt, lease.Id));
    }

    private void DetachNeedsLock(ReadOnlySpan<byte> key)
    {
        if (!_leaseByKeyBytes.Remove(key, out ReadOnlyMemory<byte> attached, out long lease))
            return;
        Trim(_leaseByKey);
        Lease holder = _leases[lease];
        ChargeNeedsLock(holder, -AttachmentBytes - key.Length);
        SortedSet<ReadOnlyMemory<byte>>? keys = holder.Keys;
        Invariant.That(keys is not null && keys.Remove(attached), $"lease {lease:x} does not know a key that is attached to it");
        if (keys.Count == 0)
            holder.Keys = null;
    }

    private void ChargeNeedsLock(Lease lease, long attachedBytes)
    {
        ChargeNeedsLock(attachedBytes);
        bool wasLarge = lease.AttachedBytes >= LargeLeaseBytes;
        _withKeys += Math.Sign(lease.AttachedBytes + attachedBytes) - Math.Sign(lease.AttachedBytes);
        lease.AttachedBytes += attachedBytes;
        if (lease.AttachedBytes >= LargeLeaseBytes)
            _large.Add(lease);
        else if (wasLarge)
            _large.Remove(lease);
    }

    private static ExpiredLease ExpiredNeedsLock(Lease lease) => new(lease.Id, lease.Expiry, lease.TtlSeconds, lease.Keys?.Count ?? 0);

    private static IReadOnlyList<ReadOnlyMemory<byte>> KeysNeedsLock(Lease lease) => lease.Keys is null ? [] : [.. lease.Keys];
}
