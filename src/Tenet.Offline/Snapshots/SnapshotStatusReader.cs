using System.Text;
using Google.Protobuf;
using Tenet.Bolt;
using Tenet.Foundation.Checksums;
using Tenet.Foundation.Files;
using Tenet.Protocol.Mvccpb;
using Tenet.State.Backends;
using Tenet.State.Mvcc;

namespace Tenet.Offline.Snapshots;

/// <summary>Checks a snapshot or database file page by page and reads its status. The file is opened for reading only.</summary>
internal sealed class SnapshotStatusReader(IFileSystem files, TimeSpan? lockTimeout)
{
    private readonly HashSet<ByteString> _liveKeys = [];
    private long _records;
    private uint _hash;
    private long _revision;

    /// <exception cref="OfflineException">The file does not exist or is damaged.</exception>
    public SnapshotStatus Read(string path)
    {
        DataDirectory.RequireFile(files, path);
        using BoltDatabase database = BoltDatabase.Open(files, path, new BoltOptions { ReadOnly = true, LockTimeout = lockTimeout });
        using BoltReadTransaction view = database.BeginRead();
        BoltCheckReport report = view.Check();
        if (!report.IsSound)
            throw new OfflineException($"snapshot file integrity check failed. {report.Problems.Count} errors found.\n{report}");
        SnapshotCheck.RequireChecksum(files, path);

        BoltCursor buckets = view.Cursor();
        while (buckets.Next())
            ReadBucket(view, buckets.Key);
        return new SnapshotStatus(_hash, _revision, _liveKeys.Count, _records, view.Size, Version(view));
    }

    private static string Version(BoltReadTransaction view) =>
        view.Bucket("meta"u8) is { } meta && meta.TryGet(MetaKeys.StorageVersion, out ReadOnlySpan<byte> text) ? Encoding.UTF8.GetString(text) : "";

    private void ReadBucket(BoltReadTransaction view, ReadOnlySpan<byte> name)
    {
        if (view.Bucket(name) is not { } bucket)
            throw new OfflineException($"nil bucket: \"{Encoding.UTF8.GetString(name)}\"");
        _hash = Crc32C.Update(_hash, name);
        bool holdsHistory = name.SequenceEqual("key"u8);
        BoltCursor records = bucket.Cursor();
        while (records.Next())
        {
            _records++;
            _hash = Crc32C.Update(Crc32C.Update(_hash, records.Key), records.Value);
            if (holdsHistory)
                ReadRecord(records.Key, records.Value);
        }
    }

    private void ReadRecord(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (!Revision.TryRead(key, out Revision revision, out bool tombstone))
            throw InBucketKey($"cannot parse revision key: {Convert.ToHexStringLower(key)}");
        _revision = revision.Main;
        try
        {
            ByteString name = KeyValue.Parser.ParseFrom(value).Key;
            if (tombstone)
                _liveKeys.Remove(name);
            else
                _liveKeys.Add(name);
        }
        catch (InvalidProtocolBufferException malformed)
        {
            throw InBucketKey($"cannot unmarshal value, key: {Convert.ToHexStringLower(key)} value: {Convert.ToHexStringLower(value)} err: {malformed.Message}");
        }
    }

    private static OfflineException InBucketKey(string problem) => new($"error during bucket key iteration, name: \"key\" err: {problem}");
}
