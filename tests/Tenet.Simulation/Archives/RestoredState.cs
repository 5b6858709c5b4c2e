using Google.Protobuf;
using Tenet.Foundation.Files;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;
using Tenet.State.Backends;
using Tenet.State.Leases;
using Tenet.State.Mvcc;

namespace Tenet.Simulation.Archives;

/// <summary>What is in a database that was made from an archive.</summary>
internal sealed class RestoredState
{
    /// <summary>Keys are soon overwritten, so a wrong entry may show only at an earlier revision.</summary>
    private static readonly int[] RevisionsBack = [0, 3, 10, 30, 100];

    private static readonly ByteString AllKeys = ByteString.CopyFrom(0);

    private readonly List<(long Revision, KeyValue[] Keys)> _keys = [];
    private readonly long[] _leases;

    public RestoredState(IFileSystem files, string path)
    {
        using Backend backend = Backend.Open(files, path, new BackendOptions());
        Lessor lessor = new(backend, new LessorOptions());
        using MvccStore store = MvccStore.Restore(backend, lessor, SequentialRunner.Instance);
        (Index, Revision, _leases) = (backend.ConsistentIndex, store.CurrentRevision, [.. lessor.Ids().Order()]);
        foreach (long revision in RevisionsBack.Select(back => Revision - back).Where(revision => revision >= Math.Max(1, store.CompactRevision)))
        {
            using RangeResult result = new KvExecutor(store, lessor).Range(new RangeRequest { Key = AllKeys, RangeEnd = AllKeys, Revision = revision }).Response!;
            _keys.Add((revision, [.. result.ToResponse().Kvs]));
        }
    }

    public ulong Index { get; }

    public long Revision { get; }

    /// <summary>Null if it is a state of this history.</summary>
    public string? DifferenceFrom(ArchiveModel model)
    {
        if (Index > model.Index)
            return $"the cluster has only {model.Index} entries";
        if (Revision != model.RevisionAt(Index))
            return $"the cluster was at revision {model.RevisionAt(Index)} then";
        foreach ((long revision, KeyValue[] found) in _keys)
        {
            KeyValue[] expected = [.. model.Keys.Range(AllKeys, AllKeys, revision)];
            if (!found.SequenceEqual(expected))
                return $"at revision {revision} it has {string.Join(", ", found.Except(expected).Take(3))}, the cluster had {string.Join(", ", expected.Except(found).Take(3))}";
        }

        return _leases.SequenceEqual(model.LeasesAt(Index)) ? null : $"it has the leases {string.Join(", ", _leases)}, the cluster had {string.Join(", ", model.LeasesAt(Index))}";
    }

    public override string ToString() => $"entry {Index}, revision {Revision}";
}
