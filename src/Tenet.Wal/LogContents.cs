using Tenet.Raft;
using Tenet.Raft.Wire;
using Tenet.Wal.Records;

namespace Tenet.Wal;

/// <summary>
/// The combined content of a log's records from a snapshot on (docs/spec/storage.md, 2.10). The checksum does not cover the type of a
/// record, so the data is also checked against its type and Raft's rules.
/// </summary>
internal sealed class LogContents(WalSnapshot from)
{
    private bool _hasMetadata;

    /// <summary>The metadata, which each segment repeats.</summary>
    public ReadOnlyMemory<byte> Metadata { get; private set; }

    public HardState HardState { get; private set; }

    /// <summary>The entries after the snapshot, without overwritten ones.</summary>
    public List<Entry> Entries { get; } = [];

    /// <summary>Every snapshot record, in order.</summary>
    public List<WalSnapshot> Snapshots { get; } = [];

    public bool FoundSnapshot { get; private set; }

    /// <summary>The last index. The next entry may have at most this index plus one.</summary>
    public ulong LastIndex { get; private set; } = from.Index;

    /// <summary>The path of the segment with the last metadata record, to detect an incomplete segment header.</summary>
    public string? MetadataSeenIn { get; private set; }

    /// <summary>Adds the next record.</summary>
    /// <returns>True if an entry was added that refers to the record's data.</returns>
    public bool Add(in Record record)
    {
        switch (record.Type)
        {
            case RecordType.Entry:
                return AddEntry(record, ReadEntry(record));
            case RecordType.State:
                HardState = ReadHardState(record);
                return false;
            case RecordType.Metadata:
                AddMetadata(record);
                return false;
            default:
                AddSnapshot(record);
                return false;
        }
    }

    /// <summary>Adds the next record unless it is an entry, which is sufficient to verify a log.</summary>
    public void AddWithoutEntries(in Record record)
    {
        if (record.Type != RecordType.Entry)
            Add(record);
    }

    private bool AddEntry(in Record record, in Entry entry)
    {
        LastIndex = entry.Index;
        if (entry.Index <= from.Index)
        {
            // When the snapshot was saved, it was ahead of the log and replaced all entries before it.
            Entries.Clear();
            return false;
        }

        ulong position = entry.Index - from.Index - 1;
        if (position > (ulong)Entries.Count)
        {
            throw record.Corrupt(
                $"the entry of index {from.Index + 1 + (ulong)Entries.Count} or one before it",
                $"index {entry.Index}, term {entry.Term} (wal: slice bounds out of range, snapshot[Index: {from.Index}, Term: {from.Term}])");
        }

        // The first entry may have a lower term than the snapshot, if a later leader replaced the entries of its term.
        ulong termBefore = position == 0 ? 0 : Entries[(int)position - 1].Term;
        if (entry.Term < termBefore)
            throw record.Corrupt($"an entry of term {termBefore} or later", $"term {entry.Term} at index {entry.Index}");
        Entries.RemoveRange((int)position, Entries.Count - (int)position);
        Entries.Add(entry);
        return true;
    }

    private void AddMetadata(in Record record)
    {
        MetadataSeenIn = record.Path;
        if (!_hasMetadata)
        {
            _hasMetadata = true;
            Metadata = record.Data.ToArray();
        }
        else if (!record.Data.Span.SequenceEqual(Metadata.Span))
        {
            throw record.Corrupt(
                $"metadata {Convert.ToHexStringLower(Metadata.Span)}",
                $"{Convert.ToHexStringLower(record.Data.Span)} (wal: conflicting metadata found)");
        }
    }

    private void AddSnapshot(in Record record)
    {
        WalSnapshot snapshot = SnapshotRecord.Read(record);
        Snapshots.Add(snapshot);
        LastIndex = Math.Max(LastIndex, snapshot.Index);
        if (snapshot.Index != from.Index)
            return;
        if (snapshot.Term != from.Term)
            throw record.Corrupt($"term {from.Term} for the snapshot of index {from.Index}", $"term {snapshot.Term} (wal: snapshot mismatch)");
        FoundSnapshot = true;
    }

    /// <summary>Adds all records that the reader has left.</summary>
    public void AddAll(RecordReader reader)
    {
        while (reader.Next(out Record record))
        {
            if (Add(record))
                reader.KeepData();
        }

        // A leader's snapshot replaces the whole log, also a deposed leader's entries beyond it. Until a new entry overwrites those, only their term
        // shows it. With them, the member would take its log for older than the snapshot, and could vote for a candidate that lacks committed entries.
        if (Entries is [var first, ..] && first.Term < from.Term && HardState.Commit <= from.Index)
        {
            Entries.Clear();
            LastIndex = from.Index;
        }
    }

    internal static Entry ReadEntry(in Record record)
    {
        Entry entry;
        try
        {
            entry = RaftCodec.ReadEntry(record.Data);
        }
        catch (RaftWireException malformed)
        {
            throw record.Corrupt("an entry", malformed.Message);
        }

        bool isPossible = entry is { Index: > 0, Term: > 0, Type: >= EntryType.Normal and <= EntryType.ConfChangeV2 }
            && !(entry.Type == EntryType.ConfChange && entry.Data.IsEmpty);
        return isPossible
            ? entry
            : throw record.Corrupt(
                "an entry with index, term and a known type",
                $"index {entry.Index}, term {entry.Term}, type {(int)entry.Type}, {entry.Data.Length} bytes of data");
    }

    internal static HardState ReadHardState(in Record record)
    {
        HardState state;
        try
        {
            state = RaftCodec.ReadHardState(record.Data);
        }
        catch (RaftWireException malformed)
        {
            throw record.Corrupt("a hard state", malformed.Message);
        }

        // Every version of etcd writes all three fields and no other.
        return state.Term > 0 && RaftCodec.SizeOf(state) == record.Data.Length
            ? state
            : throw record.Corrupt("a hard state of term, vote and commit", Convert.ToHexStringLower(record.Data.Span));
    }
}
