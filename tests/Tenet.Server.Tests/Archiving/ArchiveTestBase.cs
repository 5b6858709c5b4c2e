using System.Buffers;
using System.Globalization;
using System.Text;
using Google.Protobuf;
using Tenet.Archive;
using Tenet.Foundation.Files;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;
using Tenet.Offline.Archives;
using Tenet.Offline.Output;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Tests.Support;
using Tenet.State.Backends;
using Tenet.State.Leases;
using Tenet.State.Mvcc;

namespace Tenet.Server.Tests.Archiving;

/// <summary>An archive in a directory of a simulated disk, members that write it, and databases made from it.</summary>
public abstract class ArchiveTestBase
{
    private protected static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    /// <summary>The time in which the upkeep certainly makes a round.</summary>
    private protected static readonly TimeSpan Look = TimeSpan.FromMinutes(10.5);

    protected ArchiveTestBase()
    {
        Disk.CreateDirectory("/archive");
        Store = new DirectoryStore(Disk, "/archive");
        Objects = new ArchiveObjects(Store);
    }

    private protected SimFileSystem Disk { get; } = new();

    private protected RecordingLog RestoreLog { get; } = new();

    private protected DirectoryStore Store { get; }

    /// <summary>The archive as readers see it.</summary>
    private protected ArchiveObjects Objects { get; set; }

    /// <summary>The readers' clock.</summary>
    private protected TimeProvider ReaderClock { get; set; } = new VirtualClock(new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero));

    private protected static MemberOptions OftenCopied(MemberOptions options) => options with { ArchiveCopyInterval = TimeSpan.FromMinutes(1) };

    private protected static double Metric(TestMember member, string name)
    {
        ArrayBufferWriter<byte> page = new();
        member.Member.Engine.Local.Metrics.Registry.WriteText(page);
        string line = Encoding.UTF8.GetString(page.WrittenSpan).Split('\n').Single(line => line.StartsWith($"tenet_archive_{name} ", StringComparison.Ordinal));
        return double.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture);
    }

    private protected static BackupStatusResponse Status(TestMember member) => member.Run(member.Member.CallAsync(Routes.BackupStatus, new BackupStatusRequest(), member.Call));

    private protected static BackupCopyResponse CopyNow(TestMember member) => member.Run(member.Member.CallAsync(Routes.BackupCopy, new BackupCopyRequest(), member.Call));

    /// <summary>Puts values of the key <c>k</c>, each into an object of its own.</summary>
    /// <returns>For each value, a time at which it was current.</returns>
    private protected static List<DateTimeOffset> PutSpaced(TestMember member, params IEnumerable<string> values)
    {
        List<DateTimeOffset> times = [];
        foreach (string value in values)
        {
            member.Put("k", value);
            times.Add(member.Clock.GetUtcNow().AddSeconds(2));
            member.RunFor(Interval);
        }

        return times;
    }

    /// <summary>Has a member read a past state from its archive, as for a client.</summary>
    private protected static IAsyncEnumerable<ArchivedRangeResponse> Past(TestMember member, ArchiveTarget target, CancellationToken cancellation = default) =>
        member.Member.Features.Archive!.Past.ReadAsync(
            target, null, member.Member.Engine.Data.Store.CurrentRevision, new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) }, cancellation);

    /// <summary>The revision and the keys of such a state.</summary>
    private protected static async Task<string> PastAsync(TestMember member, ArchiveTarget target)
    {
        List<ArchivedRangeResponse> responses = await Past(member, target).ToListAsync().AsTask().WaitAsync(Eventually.Limit);
        Assert.Same(responses[^1], Assert.Single(responses, static each => each.IsComplete));
        return $"{responses[^1].Revision}: {string.Join(' ', responses.SelectMany(static each => each.Kvs).Select(static each => $"{each.Key.ToStringUtf8()}={each.Value.ToStringUtf8()}"))}";
    }

    private protected static string[] Values(int count) => [.. Enumerable.Range(1, count).Select(static number => $"v{number}")];

    private protected ArchiveCatalog Catalog() => Timelines.Read(Objects, default).Choose("").Catalog;

    private protected ArchiveFindings Verify() => ArchiveExamination.Verify(Objects, Catalog(), NoProgress.Instance, default);

    private protected ObjectName EndingWith(long revision) => Catalog().Entries.First(each => each.Last.Revision == revision);

    private protected long Restored(ArchiveTarget target)
    {
        using Made made = Make(target);
        return made.Store.CurrentRevision;
    }

    /// <summary>All keys and values of a state, as <c>key=value</c> with spaces between them.</summary>
    private protected string Keys(ArchiveTarget target)
    {
        using Made made = Make(target);
        using RangeResult all = new KvExecutor(made.Store, made.Lessor).Range(new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) }).Response!;
        return string.Join(' ', all.ToResponse().Kvs.Select(static each => $"{each.Key.ToStringUtf8()}={each.Value.ToStringUtf8()}"));
    }

    private protected string KeysAt(DateTimeOffset time) => Keys(new ArchiveTarget(null, time));

    /// <summary>Changes a byte of an object until the result is disposed.</summary>
    private protected Undo Damage(string name, SeededRandom random)
    {
        using IFile file = Disk.Open($"/archive/{name}", FileOpenMode.Existing, FileAccess.ReadWrite);
        (long at, int bit) = (random.Next((int)file.Length), random.Next(8));
        Disk.FlipBit(file.Path, at, bit);
        return new Undo(() => Disk.FlipBit($"/archive/{name}", at, bit));
    }

    private protected TestMember Started(IArchiveStore store, Func<MemberOptions, MemberOptions>? configure = null) =>
        TestMember.Started(Disk, configure, replace: environment => environment with { Archive = store });

    private protected TestMember Started() => Started(Store);

    /// <summary>Starts a member on a disk as a power cut would leave it, with a clock that goes on from another member's.</summary>
    private protected TestMember StartedAfter(TestMember before, TimeSpan pause, ulong seed = 1, IArchiveStore? store = null)
    {
        VirtualClock clock = new(before.Clock.GetUtcNow() + pause);
        TestMember member = new(before.Disk.Crash(new SeededRandom(1)), seed: seed, clock: clock, replace: environment => environment with { Archive = store ?? Store });
        member.Run(member.Member.Ready);
        return member;
    }

    private protected Made Make(ArchiveTarget target)
    {
        Disk.DeleteFile("/made");
        new ArchivedDatabase(Disk, RestoreLog, NoProgress.Instance) { Clock = ReaderClock }.Build(Objects, Catalog(), target, "/made", default);
        return new Made(Backend.Open(Disk, "/made", new BackendOptions()));
    }

    private protected sealed class RecordedProgress : IProgressLine
    {
        public List<string> Lines { get; } = [];

        public void Report(string what, long done, long all) => Lines.Add($"{what} {done}/{all}");
    }

    private protected sealed class Undo(Action undo) : IDisposable
    {
        public void Dispose() => undo();
    }

    private protected sealed class Made : IDisposable
    {
        public Made(Backend backend)
        {
            Backend = backend;
            Lessor = new Lessor(backend, new LessorOptions());
            Store = MvccStore.Restore(backend, Lessor, SequentialRunner.Instance);
        }

        public Backend Backend { get; }

        public Lessor Lessor { get; }

        public MvccStore Store { get; }

        public void Dispose()
        {
            Store.Dispose();
            Backend.Dispose();
        }
    }
}
