using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
using Tenet.Archive;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Randomness;
using Tenet.Offline.Archives;
using Tenet.Offline.Output;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;
using Tenet.Simulation.Worlds;
using Tenet.State.Backends;
using Tenet.State.Leases;
using Tenet.State.Mvcc;

namespace Tenet.Simulation.Checking;

/// <summary>What the archive of a cluster gives back is the state that the cluster had.</summary>
internal sealed class ArchiveChecker(SimArchive store, ReferenceState reference, SeededRandom random)
{
    private const int Restores = 4;

    private readonly ArchiveObjects _objects = new(store);

    private static ByteString AllKeys { get; } = ByteString.CopyFrom(0);

    /// <summary>True if the last state of the cluster can be restored.</summary>
    public bool IsComplete() => Windows() is [.., { } last] && last.To.Revision == reference.Keys.Revision;

    /// <summary>Restores the last state and some earlier ones.</summary>
    public void Check()
    {
        if (!IsComplete())
            Fail($"it ends with {string.Join(", ", Windows())}, the cluster is at revision {reference.Keys.Revision}");
        if (Windows().Count > 1 && !store.LacksEntries)
            Fail($"it has a gap of which no member has said anything: {string.Join(", ", Windows())}");
        ArchiveCatalog catalog = Catalog();
        if (ArchiveExamination.Verify(_objects, catalog, NoProgress.Instance, default, isParallel: false).Problems is [{ } problem, ..])
            Fail(problem);
        Compare(reference.Keys.Revision);
        for (int i = 0; i < Restores; i++)
        {
            RestoreWindow window = Windows()[random.Next(Windows().Count)];
            Compare(window.From.Revision + random.Next((int)(window.To.Revision - window.From.Revision) + 1));
        }
    }

    private void Compare(long revision)
    {
        SimFileSystem disk = new();
        new ArchivedDatabase(disk, NoLog.Instance, NoProgress.Instance) { IsGentle = true }.Build(_objects, Catalog(), new ArchiveTarget(revision, null), "/db", default);
        using Backend backend = Backend.Open(disk, "/db", new BackendOptions());
        Lessor lessor = new(backend, new LessorOptions());
        using MvccStore restored = MvccStore.Restore(backend, lessor, SequentialRunner.Instance);
        if (restored.CurrentRevision != revision)
            Fail($"revision {revision} was asked for, and revision {restored.CurrentRevision} restored");
        using RangeResult result = new KvExecutor(restored, lessor).Range(new RangeRequest { Key = AllKeys, RangeEnd = AllKeys }).Response!;
        KeyValue[] found = [.. result.ToResponse().Kvs];
        KeyValue[] expected = [.. reference.Keys.Range(AllKeys, AllKeys, revision)];
        if (!found.SequenceEqual(expected))
            Fail($"at revision {revision} it has {string.Join<KeyValue>(", ", found.Except(expected))}, the cluster had {string.Join<KeyValue>(", ", expected.Except(found))}");
        long[] leases = [.. reference.Leases.Where(lease => lease.LivesAt(backend.ConsistentIndex)).Select(static lease => lease.Id).Order()];
        if (!leases.SequenceEqual(lessor.Ids().Order()))
            Fail($"at revision {revision} it has the leases {string.Join(", ", lessor.Ids())}, the cluster had {string.Join(", ", leases)}");
    }

    private ArchiveCatalog Catalog() => Timelines.Read(_objects, default).Choose("").Catalog;

    private IReadOnlyList<RestoreWindow> Windows() => Timelines.Read(_objects, default).All.Count == 0 ? [] : Catalog().Windows();

    [DoesNotReturn]
    private static void Fail(string message) => throw new CheckFailedException(new Violation(CheckerNames.Archive, message));
}
