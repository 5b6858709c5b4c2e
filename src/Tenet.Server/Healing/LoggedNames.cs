using Google.Protobuf;
using Tenet.Foundation.Files;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Raft.Wire;
using Tenet.State.Members;
using Tenet.Wal;
using Tenet.Wal.Reading;

namespace Tenet.Server.Healing;

/// <summary>The ids and URLs that can still be read from the log and snapshots of a damaged member.</summary>
/// <param name="MemberId">The member; 0 if it cannot be read.</param>
/// <param name="ClusterId">Its cluster; 0 if it cannot be read.</param>
/// <param name="PeerUrls">The peer URLs of everybody who was ever in the cluster, as far as they can be read.</param>
internal sealed record LoggedNames(ulong MemberId, ulong ClusterId, IReadOnlyCollection<string> PeerUrls)
{
    public static LoggedNames Read(IFileSystem files, MemberOptions options)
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
                return new LoggedNames(id, clusterId, urls);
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

        return new LoggedNames(id, clusterId, urls);
    }
}
