using Google.Protobuf;
using Tenet.Foundation.Files;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;
using Tenet.State.Auth;
using Tenet.State.Backends;
using Tenet.State.Leases;
using Tenet.State.Members;
using Tenet.State.Mvcc;

namespace Tenet.Utl.Tests.Support;

/// <summary>What a member would serve from a database.</summary>
internal sealed record StoredState(Dictionary<string, KeyValue> Keys, long Revision, long Compacted, long[] Leases, AuthView Auth, ulong? RecordRevision)
{
    public static StoredState Of(IFileSystem files, string path)
    {
        using Backend backend = Backend.Open(files, path, new BackendOptions());
        Lessor leases = new(backend, new LessorOptions());
        using MvccStore store = MvccStore.Restore(backend, leases, SequentialRunner.Instance);
        using RangeResult all = new KvExecutor(store, leases).Range(new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) }).Response!;
        Dictionary<string, KeyValue> keys = all.ToResponse().Kvs.ToDictionary(static each => each.Key.ToStringUtf8());
        return new(keys, store.CurrentRevision, store.CompactRevision, [.. leases.Ids().Order()], AuthStore.Read(backend), new ClusterRecordStore(backend).Current?.Revision);
    }
}
