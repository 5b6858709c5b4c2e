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

/// <summary>The archive of one cluster, for commands that look into it.</summary>
/// <param name="store">The store. It is disposed with the reader.</param>
/// <param name="files">Where databases are made from the archive.</param>
/// <param name="cluster">The cluster's ID; empty if the archive has only one.</param>
internal sealed class ArchiveReader(IArchiveStore store, IFileSystem files, string cluster) : IDisposable
{
    public IArchiveStore Store => store;

    /// <summary>The cluster's ID.</summary>
    /// <exception cref="ArchiveException">There is none, or there are several and none of them was named.</exception>
    public string Cluster
    {
        get
        {
            IReadOnlyList<string> all = Clusters();
            return all.Count switch
            {
                0 => throw new ArchiveException($"there is no archive at {store.Place}"),
                _ when cluster.Length > 0 => all.FirstOrDefault(one => one.Equals(cluster, StringComparison.OrdinalIgnoreCase))
                    ?? throw new ArchiveException($"the archive does not have the cluster {cluster}, but {string.Join(", ", all)}"),
                1 => all[0],
                _ => throw new ArchiveException($"the archive has several clusters; choose one with --cluster: {string.Join(", ", all)}"),
            };
        }
    }

    public IReadOnlyList<string> Clusters() => ArchiveCatalog.Clusters(store, CancellationToken.None);

    public ArchiveCatalog Catalog() => Catalog(Cluster);

    public ArchiveCatalog Catalog(string of) => ArchiveCatalog.Read(store, of, CancellationToken.None);

    /// <summary>Keys and values as they were.</summary>
    /// <param name="target">The state.</param>
    /// <param name="key">A key or a prefix.</param>
    /// <param name="prefix">Whether all keys with this prefix are wanted.</param>
    /// <param name="log">Gets what is to be known about the state.</param>
    /// <exception cref="IOException">The archive does not have this state, is damaged, or cannot be read.</exception>
    public IReadOnlyList<KeyValuePair<ByteString, ByteString>> Keys(ArchiveTarget target, string key, bool prefix, ILog log)
    {
        string directory = Path.Combine(Path.GetTempPath(), $"tenetutl-{Guid.NewGuid():n}");
        files.CreateDirectory(directory);
        try
        {
            string path = Path.Combine(directory, "db");
            ArchivePoint state = new ArchivedDatabase(files, log, NoProgress.Instance).Build(store, Cluster, target, path, CancellationToken.None);
            log.Info($"reading {ArchiveCatalog.Text(state)}");
            using Backend backend = Backend.Open(files, path, new BackendOptions { ReadOnly = true });
            Lessor leases = new(backend, new LessorOptions());
            using MvccStore keys = MvccStore.Restore(backend, leases, SequentialRunner.Instance);
            ByteString first = ByteString.CopyFromUtf8(key);
            RangeRequest request = new() { Key = first, RangeEnd = prefix ? PrefixRange.EndOf(first) : ByteString.Empty };
            if (first.IsEmpty)
                (request.Key, request.RangeEnd) = (ByteString.CopyFrom(0), ByteString.CopyFrom(0));
            using RangeResult found = new KvExecutor(keys, leases).Range(request).Response!;
            return [.. found.ToResponse().Kvs.Select(static one => KeyValuePair.Create(one.Key, one.Value))];
        }
        finally
        {
            files.DeleteDirectory(directory);
        }
    }

    public void Dispose() => (store as IDisposable)?.Dispose();
}
