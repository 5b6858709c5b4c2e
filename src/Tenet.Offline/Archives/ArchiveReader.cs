using Google.Protobuf;
using Tenet.Archive;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Offline.Output;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Wire;
using Tenet.State.Backends;
using Tenet.State.Leases;
using Tenet.State.Mvcc;

namespace Tenet.Offline.Archives;

/// <summary>An archive, for commands that look into it. It is listed once.</summary>
/// <param name="archive">The archive. Its store is disposed with the reader.</param>
/// <param name="files">Where databases are made from the archive.</param>
/// <param name="cluster">The ID of the cluster; empty for the newest timeline.</param>
/// <param name="log">Gets what is to be known about the states that are read.</param>
/// <param name="cancellation">Ends all work.</param>
internal sealed class ArchiveReader(ArchiveObjects archive, IFileSystem files, string cluster, ILog log, CancellationToken cancellation) : IDisposable
{
    private Timelines? _timelines;

    public ArchiveObjects Objects => archive;

    public IFileSystem Files => files;

    public ILog Log => log;

    public CancellationToken Cancellation => cancellation;

    /// <summary>The cluster that the user has named; empty if none.</summary>
    public string NamedCluster => cluster;

    /// <exception cref="IOException">The store does not answer.</exception>
    public Timelines Timelines => _timelines ??= Timelines.Read(archive, cancellation);

    /// <summary>The timeline that the user has named, or all of them.</summary>
    /// <exception cref="ArchiveException">There is none.</exception>
    public IReadOnlyList<Timeline> NamedOrAll() => cluster.Length > 0 || Timelines.All.Count == 0 ? [Timelines.Choose(cluster)] : Timelines.All;

    /// <summary>Keys and values as they were.</summary>
    /// <param name="target">The state.</param>
    /// <param name="key">A key or a prefix.</param>
    /// <param name="prefix">Whether all keys with this prefix are wanted.</param>
    /// <exception cref="IOException">The archive does not have this state, is damaged, or cannot be read.</exception>
    public (ArchivedState State, IReadOnlyList<Protocol.Mvccpb.KeyValue> Keys) Keys(ArchiveTarget target, string key, bool prefix)
    {
        string directory = Path.Combine(Path.GetTempPath(), $"tenetutl-{Guid.NewGuid():n}");
        files.CreateDirectory(directory);
        try
        {
            string path = Path.Combine(directory, "db");
            ArchivedState state = new MomentResolver(this, path, NoProgress.Instance).Build(target);
            log.Info($"reading {state.State}");
            using Backend backend = Backend.Open(files, path, new BackendOptions { ReadOnly = true });
            Lessor leases = new(backend, new LessorOptions());
            using MvccStore keys = MvccStore.Restore(backend, leases, SequentialRunner.Instance);
            ByteString first = ByteString.CopyFromUtf8(key);
            RangeRequest request = new() { Key = first, RangeEnd = prefix ? PrefixRange.EndOf(first) : ByteString.Empty };
            if (first.IsEmpty)
                (request.Key, request.RangeEnd) = (ByteString.CopyFrom(0), ByteString.CopyFrom(0));
            using RangeResult found = new KvExecutor(keys, leases).Range(request).Response!;
            return (state, [.. found.ToResponse().Kvs]);
        }
        finally
        {
            files.DeleteDirectory(directory);
        }
    }

    public void Dispose() => (archive.Store as IDisposable)?.Dispose();
}
