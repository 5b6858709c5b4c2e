using Tenet.Foundation;
using Tenet.Foundation.Binary;
using Tenet.State.Backends;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <content>The operations of a write transaction. Apply thread.</content>
public sealed partial class MvccStore
{
    internal MvccEvent WritePut(Revision revision, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long lease, ReadOnlyMemory<byte> lastingValue)
    {
        KeyVersion before;
        _indexLock.EnterWriteLock();
        try
        {
            // Readers do not see the revision yet, so the record may be written after the index is updated.
            before = _index.Put(key, revision);
        }
        finally
        {
            _indexLock.ExitWriteLock();
        }

        bool isNew = before == default;
        long created = isNew ? revision.Main : before.CreateRevision;
        KeyValueFields fields = new()
        {
            Key = key,
            Value = value,
            CreateRevision = created,
            ModRevision = revision.Main,
            Version = isNew ? 1 : before.Version + 1,
            Lease = lease,
        };
        MvccEvent put = WriteRecord(revision, fields, lastingValue);
        if (_prefixes.InnermostOf(key) is { } counted)
            Count(counted, revision, key, isNew ? 1 : 0, put.Length - (isNew ? 0 : _backend.Records.SizeOf(before.Modified)));
        long attached = _leases.LeaseOf(key);
        if (attached == lease)
            return put;
        if (attached != 0)
            _leases.Detach(attached, key);
        if (lease != 0)
        {
            // A copy: the key of the event is a part of the record, which would keep the value in memory.
            bool exists = _leases.Attach(lease, key.ToArray());
            Invariant.That(exists, $"a put names lease {lease:x}, which does not exist");
        }

        return put;
    }

    internal MvccEvent? WriteDelete(Revision revision, ReadOnlySpan<byte> key)
    {
        if (_prefixes.InnermostOf(key) is { } counted && TryFind(view: null, key, revision, out KeyVersion before))
            Count(counted, revision, key, -1, -_backend.Records.SizeOf(before.Modified));
        _indexLock.EnterWriteLock();
        try
        {
            if (!_index.Delete(key, revision))
                return null;
        }
        finally
        {
            _indexLock.ExitWriteLock();
        }

        MvccEvent deletion = MvccEvent.Deletion(revision, key, out ReadOnlyMemory<byte> record);
        _backend.PutRecord(new StoredRevision(revision, IsTombstone: true), record);
        long attached = _leases.LeaseOf(key);
        if (attached != 0)
            _leases.Detach(attached, key);
        return deletion;
    }

    /// <summary>Makes a write visible.</summary>
    /// <param name="revision">Its revision.</param>
    /// <param name="events">Its events; null if the observer has got them in parts.</param>
    internal void Publish(long revision, List<MvccEvent>? events)
    {
        _indexLock.EnterWriteLock();
        try
        {
            Volatile.Write(ref _currentRevision, revision);
        }
        finally
        {
            _indexLock.ExitWriteLock();
        }

        if (events is null)
            (Observer as ILargeWriteObserver)?.WrittenInParts(revision);
        else
            Observer?.Written(revision, events);
    }

    private static void Count(CountedPrefix innermost, Revision revision, ReadOnlySpan<byte> key, int keys, long bytes)
    {
        for (CountedPrefix? prefix = innermost; prefix is not null; prefix = prefix.Outer)
        {
            prefix.Fill.OnChanged(key, keys, bytes);
            prefix.Reserve?.OnChanged(revision.Main, keys, bytes);
        }
    }

    private MvccEvent WriteRecord(Revision revision, in KeyValueFields fields, ReadOnlyMemory<byte> lastingValue)
    {
        int length = KeyValueRecord.SizeOf(fields);
        bool fitsSlab = length <= SlabPool.ItemBytesMax;
        Memory<byte> record = fitsSlab ? _backend.ReserveRecord(length) : LargeArrays.AllocateDirty(length);
        KeyValueRecord.Write(record.Span, fields);
        _backend.PutRecord(new StoredRevision(revision, IsTombstone: false), record);
        return fitsSlab ? MvccEvent.Put(revision, record.Span, fields, lastingValue) : MvccEvent.Put(revision, record, fields.Key.Length, fields.CreateRevision);
    }
}
