using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Raft.Wire;
using Tenet.State.Members;
using Tenet.Wal;
using Tenet.Wal.Reading;

namespace Tenet.Offline.Snapshots;

/// <summary>What a member's log has after the last entry of a database. It is read without a lock or a repair, up to any damage.</summary>
internal sealed class MemberLog
{
    private readonly IFileSystem _files;
    private readonly EntryRange? _later;
    private ulong _termOfApplied;
    private ulong _commit;
    private ulong _snapshot;

    /// <param name="files">The disk.</param>
    /// <param name="directory">The directory of the log, which must exist.</param>
    /// <param name="applied">The database's last entry.</param>
    public MemberLog(IFileSystem files, string directory, EntryId applied)
    {
        _files = files;
        try
        {
            List<WalSegment> segments = EntryRange.SegmentsFrom(files, directory, applied.Index + 1);
            Last = Math.Max(1, segments[0].FirstIndex) - 1;
            Scan(segments, applied.Index);
        }
        catch (IOException damage)
        {
            Problem = $"the log cannot be read after entry {Last} ({damage.Message})";
        }

        // etcd 3.4 and earlier does not store the term.
        bool isOther = applied.Term != 0 && _termOfApplied != 0 && _termOfApplied != applied.Term;
        _later = isOther || Last <= applied.Index ? null : EntryRange.FindBeforeDamage(files, directory, applied.Index + 1, Last);
        if (isOther)
            Problem = $"the log in {directory} has another entry {applied.Index} than the database";
        else if (Last < applied.Index)
            Problem ??= $"the log in {directory} ends at entry {Last}, before the database's entry {applied.Index}";
        else if (Last > applied.Index && _later is null)
            Problem = $"the log in {directory} lacks some of the entries {applied.Index + 1} to {Last}";
    }

    public Metadata Owner { get; private set; } = new();

    public ulong Last { get; private set; }

    /// <summary>The last entry that the log shows as committed.</summary>
    public ulong Committed => Math.Max(_snapshot, Math.Min(_commit, Last));

    /// <summary>Why there may be later writes than <see cref="Entries"/> has; null if there are none.</summary>
    public string? Problem { get; }

    /// <summary>True if the log begins with a restore, so that its first entry already had data before it.</summary>
    public bool BeginsWithRestore { get; private set; }

    public IEnumerable<Entry> Entries => EntriesOf(_later);

    /// <summary>Each entry has its own bytes, because the state may keep them.</summary>
    public static IEnumerable<Entry> EntriesOf(EntryRange? range) => range?.Read().Select(static found => RaftCodec.ReadEntry(found.Data.ToArray())) ?? [];

    /// <summary>The commit index is not synced, so it can be behind. But the only voter commits all that its log has.</summary>
    /// <param name="entry">One of the entries.</param>
    /// <param name="cluster">The members before it.</param>
    public bool IsCommitted(Entry entry, ClusterView cluster) => entry.Index <= _commit || IsOnlyVoter(cluster);

    public bool IsOnlyVoter(ClusterView cluster) => cluster.Voters is [var voter] && voter == Owner.NodeID;

    public bool IsOfAnother(ClusterView cluster) => Owner.NodeID != 0 && cluster.Members.Count > 0 && cluster.Find(Owner.NodeID) is null && !cluster.WasRemoved(Owner.NodeID);

    /// <summary>A leader's database that the log has recorded, and that the member had not put in place yet; null if there is none.</summary>
    public string? ReceivedIn(string snapshots, ulong applied)
    {
        string path = new SnapshotFiles(_files, snapshots).DatabasePath(_snapshot);
        return _snapshot > applied && _files.FileExists(path) ? path : null;
    }

    private void Scan(List<WalSegment> segments, ulong applied)
    {
        using WalReader reader = WalReader.Open(_files, segments);
        while (reader.Next(out WalRecord record))
            Add(record, applied);
        if (!reader.IsLastSegment || Owner.NodeID == 0)
            throw new CorruptionException(reader.Path, reader.Offset, "a whole record", "none");
        reader.ThrowIfDataFollows();
    }

    private void Add(in WalRecord record, ulong applied)
    {
        switch (record.Kind)
        {
            case WalRecordKind.Entry:
                Entry entry = record.ReadEntry();
                Last = entry.Index;
                _termOfApplied = entry.Index == applied ? entry.Term : _termOfApplied;
                break;
            case WalRecordKind.Snapshot:
                WalSnapshot snapshot = record.ReadSnapshot();
                (Last, _snapshot) = (Math.Max(Last, snapshot.Index), snapshot.Index);
                _termOfApplied = snapshot.Index == applied ? snapshot.Term : _termOfApplied;

                // The first election has term 2.
                BeginsWithRestore |= snapshot.Term == 1;
                break;
            case WalRecordKind.Metadata:
                Owner = Metadata.Parser.ParseChecked(record.Data.Span);
                break;
            default:
                _commit = record.ReadHardState().Commit;
                break;
        }
    }
}
