using Google.Protobuf;
using Tenet.Foundation.Files;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Raft.Wire;
using Tenet.Server.Healing;
using Tenet.Server.Peers;
using Tenet.State.Backends;
using Tenet.State.Members;
using Tenet.Wal;
using Tenet.Wal.Reading;

namespace Tenet.Server.Startup;

/// <summary>The IDs and URLs that can still be read from the files of a damaged member.</summary>
internal static class LoggedNames
{
    public static LossNote Read(IFileSystem files, MemberOptions options)
    {
        LossNote log = FromLog(files, options);
        IReadOnlyList<ClusterMember> members = StoredMembers(files, options);
        IEnumerable<string> urls = members.Count > 0
            ? members.Where(member => member.Id != log.MemberId).SelectMany(static member => member.PeerUrls)
            : log.PeerUrls.Union(PeerSurvey.ConfiguredUrls(options));
        return log with { PeerUrls = [.. urls.Except(PeerSurvey.OwnUrls(options))] };
    }

    /// <summary>The members in the database, with one that a replacement is about to add; none if it cannot be read.</summary>
    private static IReadOnlyList<ClusterMember> StoredMembers(IFileSystem files, MemberOptions options)
    {
        try
        {
            DiskReading.All(files, options.BackendPath);
            using Backend backend = Backend.Open(files, options.BackendPath, new BackendOptions { ReadOnly = true, LockTimeout = TimeSpan.Zero });
            MemberStore store = new(backend);
            return store.Awaited is { } awaited ? [.. store.Current.Members, awaited] : store.Current.Members;
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException or TimeoutException)
        {
            return [];
        }
    }

    /// <summary>Has the URLs of everybody who was ever in the cluster.</summary>
    private static LossNote FromLog(IFileSystem files, MemberOptions options)
    {
        (ulong id, ulong clusterId) = (0, 0);
        SortedSet<string> urls = new(StringComparer.Ordinal);
        try
        {
            if (files.DirectoryExists(options.SnapshotDirectory) && new SnapshotFiles(files, options.SnapshotDirectory).Load() is { Data.IsEmpty: false } snapshot)
                urls.UnionWith(V2StoreDocument.Read(snapshot.Data, "the snapshot").Members.SelectMany(static member => member.PeerUrls));
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            // The log may still be readable.
        }

        try
        {
            if (!WriteAheadLog.Exists(files, options.EffectiveWalDirectory))
                return new LossNote(id, clusterId, [.. urls]);
            using WalReader reader = WalReader.Open(files, WalSegment.Of(files, options.EffectiveWalDirectory));
            while (reader.Next(out WalRecord record))
            {
                // No checksum covers the type of a record, so a later one may only look like metadata.
                if (record.Kind == WalRecordKind.Metadata && id == 0 && Metadata.Parser.ParseChecked(record.Data.Span) is { } metadata)
                    (id, clusterId) = (metadata.NodeID, metadata.ClusterID);
                else if (record.Kind == WalRecordKind.Entry && record.ReadEntry() is { Type: EntryType.ConfChange } entry && RaftCodec.ReadConfChange(entry.Data).Context is { IsEmpty: false } context)
                    urls.UnionWith(MemberJson.ReadContext(context, record.Path).Member.PeerUrls);
            }
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException or InvalidProtocolBufferException or RaftWireException)
        {
            // The damage is reached. What was read before it is used.
        }

        return new LossNote(id, clusterId, [.. urls]);
    }
}
