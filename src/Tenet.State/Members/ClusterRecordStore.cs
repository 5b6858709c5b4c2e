using Google.Protobuf;
using Tenet.Foundation;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.State.Backends;

namespace Tenet.State.Members;

/// <summary>
/// The cluster's own record (docs/spec/cluster-record.md). It is no key, so revisions and HashKV do not depend on it. The apply thread changes it, and
/// any thread reads it.
/// </summary>
internal sealed class ClusterRecordStore(Backend backend)
{
    public const uint FormatVersion = 1;

    /// <summary>No alarm has this type. Listing such alarms changes nothing, so etcd and older versions can apply the entry.</summary>
    private const AlarmType Carrier = (AlarmType)101;

    private static readonly byte[] Key = "tenetRecord"u8.ToArray();

    private volatile ClusterRecord? _current = Load(backend);
    private long _droppedChanges;

    /// <summary>Null if there is none. Nobody may change the object.</summary>
    public ClusterRecord? Current => _current;

    /// <summary>How many changes of any member were dropped since the start, because another was first.</summary>
    public long DroppedChanges => Volatile.Read(ref _droppedChanges);

    /// <summary>The record never goes back, so a restore of the data brings back neither a retired CA nor a revoked token.</summary>
    public static ClusterRecord? Newer(ClusterRecord? applied, ClusterRecord? copy) => copy?.Revision > (applied?.Revision ?? 0) ? copy : applied;

    /// <summary>The change is a field beside the request, where no client can put anything.</summary>
    public static InternalRaftRequest RequestFor(RecordChange change)
    {
        InternalRaftRequest request = InternalRaftRequest.Parser.ParseChecked(new RecordEntry { Change = change }.ToByteArray());
        request.Alarm = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Get, Alarm = Carrier };
        return request;
    }

    /// <summary>A change has the whole record. So a member that has missed changes, while etcd ran on its data, agrees again after the next one.</summary>
    /// <returns>False if the request has no change, or if another change was first.</returns>
    public bool TryApply(InternalRaftRequest request)
    {
        if (request.Alarm?.Alarm != Carrier || RecordEntry.Parser.ParseChecked(request.ToByteArray()).Change is not { Record: { } record } change)
            return false;
        if (_current?.Revision > change.BasedOn)
        {
            Interlocked.Increment(ref _droppedChanges);
            return false;
        }

        backend.Put(Bucket.Cluster, Key, record.ToByteArray());
        _current = record;
        return true;
    }

    /// <summary>Takes the record of a leader's snapshot.</summary>
    public void Replace(ClusterRecordStore received) => _current = received._current;

    private static ClusterRecord? Load(Backend backend)
    {
        using BackendRead read = backend.OpenRead();
        try
        {
            return read.TryGet(Bucket.Cluster, Key, out ReadOnlySpan<byte> value) ? ClusterRecord.Parser.ParseChecked(value) : null;
        }
        catch (InvalidProtocolBufferException malformed)
        {
            throw new CorruptionException("tenetRecord in bucket cluster of the db file", 0, "the cluster's record", malformed.Message);
        }
    }
}
