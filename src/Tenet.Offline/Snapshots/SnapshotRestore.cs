using Google.Protobuf;
using Tenet.Archive;
using Tenet.Foundation.Files;
using Tenet.Foundation.Hashes;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Randomness;
using Tenet.Offline.Output;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Raft.Wire;
using Tenet.Server;
using Tenet.Server.Startup;
using Tenet.State.Members;
using Tenet.Wal;
using DowngradeInfo = Tenet.State.Members.DowngradeInfo;

namespace Tenet.Offline.Snapshots;

/// <summary>Creates the directories of a new cluster's member from a snapshot file (docs/spec/storage.md, 7.3).</summary>
/// <remarks>
/// Everything is created and synced under temporary names that members ignore. The last step puts <c>member</c> in place; a log in a
/// directory of its own gets there just before. After a crash there is either a complete member or none, and the next restore deletes the rest.
/// (A log without <c>member</c> is refused at start, because it refers to a missing snapshot.)
/// </remarks>
internal sealed class SnapshotRestore(IFileSystem files, ILog log, IProgressLine progress)
{
    /// <summary>A database that is made in the data directory to restore it from. It is moved into place, not copied.</summary>
    public const string SourceDatabase = DataFiles.RestoreSource;

    private const string NoChecksum = "the snapshot has no checksum: it is incomplete, or not from 'snapshot save'. 'tenetutl snapshot salvage' makes a snapshot of a member's own database";
    private const string WrongChecksum = "the snapshot is damaged: its checksum is wrong. Use another one. If there is none, 'tenetutl snapshot salvage' saves what can be read";
    private const int ChecksumBytes = Sha256.Bytes;
    private const ulong Term = 1;

    /// <exception cref="OfflineException">The restore failed; the message is etcdutl's. No <c>member</c> directory is left.</exception>
    public async Task RunAsync(RestoreOptions options)
    {
        InitialMap map = await FoundAsync(options);
        DataDirectory target = DataDirectory.Of(options.DataDirectory, options.WalDirectory);
        RequireEmpty(files, target, options.WalDirectory);
        LogField[] places =
        [
            new("path", options.Snapshot),
            new("wal-dir", target.Wal),
            new("data-dir", target.Root),
            new("snap-dir", target.Snapshots),
            new("initial-memory-map-size", options.InitialMapBytes),
        ];
        log.Info("restoring snapshot", places);
        MemberFiles place = PlaceOf(files, target, options.WalDirectory);
        string member = Path.Combine(target.Root, DataFiles.Restoring);
        LogDirectory? separate = place.SeparateLog;
        LogDirectory wal = separate?.Inner(LogDirectory.Restoring) ?? new(files, Path.Combine(member, MemberFiles.Log));
        try
        {
            Build(options, map, member, wal);

            // A member may have started there meanwhile.
            RequireEmpty(files, target, options.WalDirectory);
            separate?.Take(wal);
            place.ReplaceBy(member);
        }
        catch
        {
            files.DeleteDirectory(member);
            wal.Delete();
            throw;
        }

        log.Info("restored snapshot", places);
    }

    private async Task<InitialMap> FoundAsync(RestoreOptions options)
    {
        try
        {
            string[] advertised = [.. options.AdvertisePeerUrls.Split(',').Select(static url => EtcdUrl.Parse(url).Printed)];
            IReadOnlyList<InitialMember> founders = InitialMember.ParseList(options.InitialCluster);
            InitialMember self = founders.FirstOrDefault(member => member.Name == options.Name)
                ?? throw new OfflineException($"couldn't find local name \"{options.Name}\" in the initial cluster configuration");
            MemberOptions memberOptions = new() { Name = options.Name, DataDirectory = options.DataDirectory, AdvertisePeerUrls = advertised };
            MemberEnvironment environment = new() { Files = files, Log = log, Random = new SeededRandom(0) };
            await new ClusterFounding(memberOptions, environment).RequireAdvertisedAsync(self);
            if (InitialMap.HasDuplicates(founders))
                throw new OfflineException($"initial cluster {InitialMap.Text(founders)} has duplicate url");
            return InitialMap.Of(founders, options.Name, options.InitialClusterToken);
        }
        catch (Exception refused) when (refused is FormatException or MemberStartException)
        {
            throw new OfflineException(refused.Message, refused);
        }
    }

    /// <exception cref="OfflineException">There is something already where the new directories would be.</exception>
    public static void RequireEmpty(IFileSystem files, DataDirectory target, string walDirectory)
    {
        bool isThere = files.DirectoryExists(target.Root) || files.FileExists(target.Root);
        if (isThere && (!files.DirectoryExists(target.Root) || !files.List(target.Root).All(name => IsLeftover(name) || (name == "member" && IsUnused(files, target, walDirectory)))))
            throw new OfflineException($"data-dir \"{target.Root}\" not empty or could not be read");

        // etcdutl refuses every directory that exists, and so every mount point.
        LogDirectory wal = new(files, target.Wal);
        wal.Recover();
        if (wal.HasLog)
            throw new OfflineException($"wal-dir \"{target.Wal}\" exists, and has a log. Move its *.wal files away, or name another directory");
        if (files.FileExists(target.Wal))
            throw new OfflineException($"wal-dir \"{target.Wal}\" exists");
    }

    private static MemberFiles PlaceOf(IFileSystem files, DataDirectory target, string walDirectory) => new(files, target.Member, walDirectory.Length > 0 ? walDirectory : null);

    /// <summary>What an interrupted restore, a planned start, a healing or a salvage leaves. Scripts that were written for etcd delete only <c>member</c>.</summary>
    private static bool IsLeftover(string name) => name == LogDirectory.LostAndFound || DataFiles.IsExpected(name) || (DataFiles.IsOwn(name) && name != DataFiles.NextMember);

    /// <summary>True if <c>member</c> has only the empty directory that a start makes before it waits for its disk, and a place for the log that has none.</summary>
    private static bool IsUnused(IFileSystem files, DataDirectory target, string walDirectory)
    {
        if (!files.DirectoryExists(target.Member) || files.IsMountPoint(target.Member) || files.IsLink(target.Member))
            return false;
        bool keepsLog = PlaceOf(files, target, walDirectory).IsPinned && !WriteAheadLog.Exists(files, target.Wal);
        bool hasEmptySnapshots = files.DirectoryExists(target.Snapshots) && files.List(target.Snapshots) is [];
        IReadOnlyList<string> names = files.List(target.Member);
        return names.Count > 0 && names.All(name => (name == MemberFiles.Snapshots && hasEmptySnapshots) || (name == MemberFiles.Log && keepsLog));
    }

    private void Build(RestoreOptions options, InitialMap map, string member, LogDirectory wal)
    {
        files.DeleteDirectory(member);
        wal.Delete();
        string snapshots = Path.Combine(member, "snap");
        DurableDirectory.Create(files, snapshots);
        string database = Path.Combine(snapshots, "db");
        if (options.Snapshot == Path.Combine(Path.GetFullPath(options.DataDirectory), SourceDatabase))
            DurableName.Rename(files, options.Snapshot, database);
        else
            CopyWithLog(options, database);
        ulong lastIndex = (ulong)map.Members.Count;
        new RestoredDatabase(files, log).Found(database, options, map, new(Term, lastIndex));
        if (options.CleansUp)
            new RestoreCleanup(files, log).Run(database, isMarkedCompacted: options.RevisionBump != 0);

        ConfState confState = new([.. map.Members.Select(static founder => founder.Id)]);
        ClusterView cluster = new(map.Members, [], null, DowngradeInfo.None);
        new SnapshotFiles(files, snapshots, log).Save(new Snapshot(lastIndex, Term, confState, V2StoreDocument.Write(cluster)));
        WriteLog(map, wal.Path, new WalSnapshot(lastIndex, Term, confState), Math.Min(options.SegmentBytes, WalOptions.SegmentBytesAt(files, wal.Path)));
        if (options.Origin is { } origin)
            WholeFile.Write(files, Path.Combine(member, TimelineOrigin.FileName), origin.ToJson());
    }

    /// <summary>True for the file of <c>snapshot save</c>, and false for a member's own database.</summary>
    public static bool HasChecksum(IFile file) => SnapshotChecksum.IsIn(file.Length);

    private void CopyWithLog(RestoreOptions options, string database)
    {
        CopyDatabase(options, database);
        using IFile source = OpenSource(options.Snapshot);
        if (options.SourceWalDirectory is not { } named || source.Length == 0 || (named.Length == 0 && HasChecksum(source)))
            return;
        new LogCatchUp(files, log, database, received =>
        {
            files.DeleteFile(database);
            CopyDatabase(options with { Snapshot = received, SkipHashCheck = true }, database);
        }).Run(options.Snapshot, named);
    }

    /// <summary>Copies the snapshot without its checksum, if it fits on the disk.</summary>
    public void CopyDatabase(RestoreOptions options, string target)
    {
        using IFile source = OpenSource(options.Snapshot);
        bool hasChecksum = HasChecksum(source);
        if (!hasChecksum && !options.SkipHashCheck)
            throw new OfflineException("snapshot missing hash but --skip-hash-check=false") { Explanation = NoChecksum };
        long length = hasChecksum ? source.Length - ChecksumBytes : source.Length;
        CopySpace space = CopySpace.Beside(files, target);
        space.Require(length);
        using IFile copy = files.Open(target, FileOpenMode.CreateNew, FileAccess.ReadWrite);
        using FileDigest sha256 = new();
        byte[] piece = new byte[1 << 20];
        for (long at = 0; at < length;)
        {
            int count = source.Read(piece.AsSpan(0, (int)Math.Min(piece.Length, length - at)), at);
            if (count == 0)
                throw new OfflineException($"{options.Snapshot} ended while it was being read");
            sha256.Append(piece.AsSpan(0, count));
            space.Take(count);
            copy.Write(piece.AsSpan(0, count), at);
            at += count;
            progress.Report("copying", at, length);
        }

        copy.Sync();
        if (options.SkipHashCheck)
            return;
        byte[] expected = new byte[ChecksumBytes];
        source.Read(expected, length);
        byte[] found = sha256.Finish();
        if (!expected.AsSpan().SequenceEqual(found))
            throw new OfflineException($"expected sha256 {Text(expected)}, got {Text(found)}") { Explanation = WrongChecksum };
    }

    private IFile OpenSource(string path)
    {
        if (!files.FileExists(path))
            throw new OfflineException($"open {path}: {(files.DirectoryExists(path) ? "is a directory" : "no such file or directory")}");
        return files.Open(path, FileOpenMode.Existing, FileAccess.Read);
    }

    private void WriteLog(InitialMap map, string directory, WalSnapshot snapshot, long segmentBytes)
    {
        byte[] metadata = new Metadata { NodeID = map.Self.Id, ClusterID = map.ClusterId }.ToByteArray();
        using WriteAheadLog wal = WriteAheadLog.Create(files, directory, metadata, new WalOptions { Log = log, SegmentBytes = segmentBytes });
        List<Entry> entries = new();
        foreach (ClusterMember founder in map.Members)
        {
            ConfChange change = new(null, ConfChangeType.AddNode, founder.Id, MemberJson.Write(founder));
            entries.Add(new Entry(Term, (ulong)entries.Count + 1, EntryType.ConfChange, RaftCodec.ToBytes(change)));
        }

        wal.Save(new HardState(Term, map.Members[0].Id, snapshot.Index), entries);
        wal.SaveSnapshot(snapshot);
    }

    private static string Text(byte[] bytes) => $"[{string.Join(' ', bytes)}]";
}
