using Google.Protobuf;
using Tenet.Archive;
using Tenet.Foundation.Files;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;
using Tenet.Offline.Standbys;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Raft.Wire;
using Tenet.Server;
using Tenet.Server.Features.Sites;
using Tenet.State.Backends;
using Tenet.Utl.Tests.Support;
using Tenet.Wal;

namespace Tenet.Utl.Tests;

/// <summary>A history is written as words, one for each entry: its term, and the key that it puts. The standby knows two entries to be committed.</summary>
public sealed class TakeOverArchiveTests : IDisposable
{
    private const string Cluster = "c1";
    private const ulong Committed = 2;

    private static readonly IFileSystem Files = OsFileSystem.Instance;
    private static readonly StandbyNote Note = new(0xc1, SampleTimeline.At(Committed), Committed, []);

    private readonly TemporaryDirectory _directory = new();
    private readonly MemberOptions _options;
    private readonly ArchiveObjects _archive;

    public TakeOverArchiveTests()
    {
        _options = new() { Name = "far", DataDirectory = Path.Combine(_directory.Path, "data"), AdvertisePeerUrls = ["http://127.0.0.1:1"], IsStandby = true };
        _archive = new(new DirectoryStore(Files, Directory.CreateDirectory(Path.Combine(_directory.Path, "archive")).FullName));
    }

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("2a 2b", "2a 2b", "ab", "The archive has no later writes.")]
    [InlineData("2a 2b", "2a 2b 2c 3d", "abcd", "it is 2 entries and 2 s ahead")]
    [InlineData("2a 2b 2c", "2a 2b 2c 2d", "abcd", "it is 1 entry and 2 s ahead")]
    [InlineData("2a 2b 2c 2d", "2a 2b 2c", "abcd", "The archive has no later writes.")]
    [InlineData("2a 2b 2c 2x", "2a 2b 2c 3d 3e", "abcde", "the last 1 entry of this standby had no quorum")]
    [InlineData("2a 2b 2x 2y 2z", "2a 2b 3c", "abc", "the last 3 entries of this standby had no quorum")]
    [InlineData("2a 2b", "2a 2x 2y", "ab", "its entry 2 is not this standby's")]
    [InlineData("2a 2b", "2a 3b 3y", "ab", "its entry 2 is not this standby's")]
    [InlineData("2a 2b 2c", "2a 2b 2x 2y", "abc", "its entry 3 is not this standby's")]
    public async Task The_new_cluster_has_the_longest_history_that_agrees_with_what_was_committed(string own, string archived, string keys, string report)
    {
        WriteStandby(own);
        WriteArchive(archived);
        ArchiveLead lead = await Comparison().RunAsync();
        Assert.Contains(report, lead.Report);
        Assert.Equal(keys, await BuildAsync(lead));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task The_writes_before_a_gap_or_damage_are_taken_and_a_restore_is_named_if_it_gets_more(bool isDamaged, bool hasLaterCopy)
    {
        WriteStandby("2a 2b");
        string broken = _archive.PathOf($"{WriteArchive("2a 2b 2c 2d 2e")[3]}");
        if (isDamaged)
            File.WriteAllBytes(broken, [.. File.ReadAllBytes(broken)[..^4], .. "lost"u8]);
        else
            File.Delete(broken);
        if (hasLaterCopy)
            SampleTimeline.WriteCopy(_archive, Cluster, PointAt(4), []);

        ArchiveLead lead = await Comparison().RunAsync();
        Assert.Matches($"3 entries .* includes 1 of them: {(isDamaged ? "the object .* is damaged" : "the archive lacks entry 4")}", lead.Report);
        Assert.Equal(hasLaterCopy, lead.BetterRestore?.Contains("r6", StringComparison.Ordinal) == true);
        Assert.Equal("abc", await BuildAsync(lead));
    }

    [Theory]
    [InlineData(null, "/data")]
    [InlineData("/log", "/log")]
    [InlineData(null, "/data/member/wal")]
    public async Task A_take_over_on_a_mount_point_goes_on_after_a_power_cut_at_any_step_of_the_switch(string? walDirectory, string mountPoint)
    {
        SimFileSystem disk = new();
        disk.Mount(mountPoint);
        MemberOptions options = _options with { DataDirectory = "/data", WalDirectory = walDirectory };
        WriteStandby("2a 2b", disk, options);
        Note.Write(disk, options.MemberDirectory);
        disk.MakeDurable();
        StandbyRestore On(SimFileSystem files) => new(options, Environment(null) with { Files = files });
        await On(disk).BuildAsync(Note, await new ArchiveComparison(options, Environment(null) with { Files = disk }, Note).RunAsync());
        PowerCutsBeforeEach cuts = new(disk, cutsForEach: 1);
        disk.Faults = cuts;
        On(disk).SetAside();
        On(disk).PutInPlace();
        disk.Faults = null;
        Assert.Contains(cuts.Disks, left => On(left).IsHalfDone);
        foreach (SimFileSystem left in cuts.Disks.Append(disk))
        {
            StandbyRestore restore = On(left);
            if (restore.IsHalfDone)
            {
                Assert.NotNull(restore.OriginIn(restore.Staged.MemberDirectory));
                restore.PutInPlace();
            }

            // The standby is as it was, or its log and its database are both aside.
            bool isDone = restore.OriginIn(options.MemberDirectory) is not null;
            string formerLog = !isDone ? options.EffectiveWalDirectory : mountPoint == "/data" ? "/data/member.removed/wal" : $"{mountPoint}/wal.removed";
            Assert.Equal(2UL, WriteAheadLog.Verify(left, formerLog, WalSnapshot.Beginning).Commit);
            Assert.Equal(Note.Index, StandbyNote.Read(left, isDone ? "/data/member.removed" : options.MemberDirectory)!.Index);
            Assert.Equal(isDone ? 2 : 0, StoredState.Of(left, options.BackendPath).Keys.Count);
            Assert.Equal(isDone ? 1UL : 0, WriteAheadLog.ValidSnapshots(left, options.EffectiveWalDirectory)[^1].Index);
            Assert.True(left.DirectoryExists($"{mountPoint}/lost+found"));
        }
    }

    [Fact]
    public async Task More_writes_than_fit_into_memory_are_left_to_a_restore()
    {
        WriteStandby("2a 2b");
        WriteArchive("2a 2b 2c 2d");
        ArchiveLead lead = await new ArchiveComparison(_options, Environment(_archive.Store), Note) { BytesMax = 150 }.RunAsync();
        Assert.Contains("includes none of them: they are more than", lead.Report);
        Assert.NotNull(lead.BetterRestore);
    }

    [Theory]
    [InlineData(true, "Cannot tell whether the archive has later writes: nothing has come")]
    [InlineData(false, "A take-over cannot read them: nothing has come")]
    public async Task An_archive_that_hangs_refuses_nothing(bool hangsInListing, string report)
    {
        WriteStandby("2a 2b");
        WriteArchive("2a 2b 2c");
        HangingStore store = new(_archive.Store, hangsInListing);
        ArchiveLead lead = await new ArchiveComparison(_options, Environment(store), Note) { SilenceMax = TimeSpan.FromSeconds(hangsInListing ? 0.1 : 2) }.RunAsync();
        store.Released.SetResult();
        Assert.Contains(report, lead.Report);
        Assert.Null(lead.BetterRestore);
        Assert.Equal("ab", await BuildAsync(lead));
    }

    private static ArchivePoint PointAt(ulong index) => new(index, (long)index + 1, SampleTimeline.At(index));

    private static Entry[] EntriesOf(string history) =>
    [
        .. history.Split(' ').Select(static (word, place) => new Entry(
            (ulong)(word[0] - '0'), (ulong)place + 1, EntryType.Normal, new InternalRaftRequest { Put = new() { Key = ByteString.CopyFromUtf8(word[1..]) } }.ToByteArray())),
    ];

    private static MemberEnvironment Environment(IArchiveStore? store) => new() { Files = Files, Random = new SeededRandom(0), Archive = store, WalSegmentBytes = 1 << 16 };

    private ArchiveComparison Comparison() => new(_options, Environment(_archive.Store), Note);

    private void WriteStandby(string history) => WriteStandby(history, Files, _options);

    private static void WriteStandby(string history, IFileSystem files, MemberOptions options)
    {
        files.CreateDirectory(options.SnapshotDirectory);
        Backend.Open(files, options.BackendPath, new BackendOptions()).Dispose();
        byte[] owner = new Metadata { NodeID = 1, ClusterID = Note.ClusterId }.ToByteArray();
        using WriteAheadLog log = WriteAheadLog.Create(files, options.EffectiveWalDirectory, owner, new WalOptions { SegmentBytes = 1 << 16 });
        log.Save(new HardState(2, 0, Committed), EntriesOf(history));
    }

    /// <returns>The objects, one for each entry.</returns>
    private ObjectName[] WriteArchive(string history)
    {
        SampleTimeline.WriteCopy(_archive, Cluster, PointAt(0), []);
        return [.. EntriesOf(history).Select(Write)];

        ObjectName Write(Entry entry)
        {
            ObjectName name = new(Cluster, ObjectKind.Log, entry.Index, PointAt(entry.Index));
            _archive.Write(name, new ObjectHeader(), body => EntriesObject.WriteEntry(new BinaryWriter(body), RaftCodec.ToBytes(entry)), default);
            return name;
        }
    }

    /// <returns>The keys of the new cluster.</returns>
    private async Task<string> BuildAsync(ArchiveLead lead)
    {
        StandbyRestore restore = new(_options, Environment(null));
        await restore.BuildAsync(Note, lead);
        string keys = string.Concat(StoredState.Of(Files, restore.Staged.BackendPath).Keys.Keys.Order(StringComparer.Ordinal));
        ArchivePoint fork = restore.OriginIn(restore.Staged.MemberDirectory)!.Fork;
        Assert.Equal(((ulong)keys.Length, keys.Length + 1L), (fork.Index, fork.Revision));
        return keys;
    }

    /// <summary>Ignores cancellation, as a lost share does. The comparison only reads, so a write or a deletion fails the test.</summary>
    private sealed class HangingStore(IArchiveStore store, bool hangsInListing) : IArchiveStore
    {
        public TaskCompletionSource Released { get; } = new();

        public string Place => store.Place;

        public IReadOnlyList<string> List(string prefix, CancellationToken cancellation) => hangsInListing ? throw Hang() : store.List(prefix, cancellation);

        public Stream Read(string name, CancellationToken cancellation) => throw Hang();

        public void Write(string name, Action<Stream> content, CancellationToken cancellation) => throw new NotSupportedException();

        public void Delete(string name, CancellationToken cancellation) => throw new NotSupportedException();

        private IOException Hang()
        {
            Released.Task.Wait();
            return new IOException("the share is gone");
        }
    }
}
