using Google.Protobuf;
using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Offline;
using Tenet.Offline.Output;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Raft.Wire;
using Tenet.Server.Tasks;
using Tenet.State.Apply;
using Tenet.State.Members;
using Tenet.Utl.Wal;
using Tenet.Wal;
using Tenet.Wal.Reading;

namespace Tenet.Utl.Doctor;

/// <summary>
/// Checks the write-ahead log: names and numbers of segments, the running checksum, the order of records, and an incomplete end. After
/// damage it continues with the next segment, to find all problems at once.
/// </summary>
internal sealed class LogExamination(IFileSystem files, DataDirectory directory, Findings findings, IProgressLine progress, bool isInUse)
{
    private const string Check = "log";
    private const int RecordsPerReport = 4096;
    private const string RestoreMember = "Keep a copy of the directory. " + Advice.ReplaceMember;

    private static readonly Version Unmarked = new(3, 5, 0);

    private static readonly HashSet<string> WrittenByClients = ["put", "delete_range", "range", "txn", "compaction", "lease_grant", "lease_revoke", EntryKind.Empty];

    private readonly LogFacts _facts = new();
    private long _records;
    private byte[]? _metadata;
    private bool _mayHaveGap = true;

    /// <summary>Reads the whole log.</summary>
    public LogFacts Run()
    {
        CheckNames();
        IReadOnlyList<WalSegment> segments = WalSegment.Of(files, directory.Wal);
        _facts.Segments = segments.Count;
        for (int from = 0; from < segments.Count;)
        {
            int end = from + 1;
            while (end < segments.Count && segments[end].Sequence == segments[end - 1].Sequence + 1)
                end++;
            Read(segments, from, end);
            from = end;
            if (from < segments.Count)
                ReportGap(segments[from - 1], segments[from]);
        }

        CheckEnds(segments);
        return _facts;
    }

    private void CheckNames()
    {
        foreach (string name in files.List(directory.Wal))
        {
            string path = Path.Combine(directory.Wal, name);
            if (name.EndsWith(".wal.broken", StringComparison.Ordinal))
                findings.Notice(Check, path, "a copy of a segment, made before its incomplete end was removed", "Safe to delete.");
            else if (name == LogDirectory.LostAndFound)
                continue;
            else if (LogDirectory.IsExpected(name))
                findings.Notice(Check, path, "a log that was set aside, or that is being built or moved", "See what the manual's page on the data directory says of this name.");
            else if (name.EndsWith(".wal", StringComparison.Ordinal) ? WalSegment.Of(files, directory.Wal).All(segment => segment.Path != path) : !name.EndsWith(".tmp", StringComparison.Ordinal))
                findings.Notice(Check, path, Advice.UnknownFile, Advice.MoveFile);
        }
    }

    private void ReportGap(WalSegment before, WalSegment after)
    {
        _facts.IsWhole = false;
        _mayHaveGap = true;
        findings.Error(Check, after.Path, $"the segment before it, number {before.Sequence + 1:x16}, is missing", $"Put the missing file back if it was moved. Otherwise: {RestoreMember}", 0);
    }

    /// <summary>Reads segments with consecutive numbers.</summary>
    private void Read(IReadOnlyList<WalSegment> segments, int from, int end)
    {
        while (from < end)
        {
            using WalReader reader = WalReader.Open(files, [.. segments.Skip(from).Take(end - from)]);
            try
            {
                while (reader.Next(out WalRecord record))
                {
                    Examine(record);
                    if (++_records % RecordsPerReport == 0)
                        progress.Report("log", IndexOf(segments, record.Path), segments.Count);
                }
            }
            catch (CorruptionException damage)
            {
                _facts.IsWhole = false;
                if (!isInUse || Persists(damage, segments[IndexOf(segments, reader.Path)]))
                    findings.Error(Check, damage, RestoreMember);
            }

            if (reader.IsTorn)
                ReportTorn(reader, isLast: reader.IsLastSegment && end == segments.Count);

            // The checksum starts again with the next segment. Whether that segment continues the lost part is unknown.
            from = IndexOf(segments, reader.Path) + 1;
            _mayHaveGap |= from < end;
        }
    }

    /// <summary>True if a record is really damaged: one that was being written is complete when it is read again.</summary>
    private bool Persists(CorruptionException damage, WalSegment segment)
    {
        using WalReader again = WalReader.Open(files, [segment]);
        try
        {
            while (again.Next(out _))
            {
                // Reads to the end, or to the same position.
            }

            return false;
        }
        catch (CorruptionException same)
        {
            return same.Offset == damage.Offset;
        }
    }

    private static int IndexOf(IReadOnlyList<WalSegment> segments, string path)
    {
        int index = 0;
        while (segments[index].Path != path)
            index++;
        return index;
    }

    private void ReportTorn(WalReader reader, bool isLast)
    {
        if (isLast && isInUse)
            return;
        if (isLast)
        {
            findings.Notice(
                Check,
                reader.Path,
                $"the last record is incomplete: {reader.TornBecause}",
                "A power failure can cause this. No acknowledged write is lost: the next start removes the record and keeps a copy of the segment as .broken.",
                reader.Offset);
            return;
        }

        _facts.IsWhole = false;
        findings.Error(Check, reader.Path, $"a record is incomplete, and this is not the last segment: {reader.TornBecause}", RestoreMember, reader.Offset);
    }

    private void Examine(in WalRecord record)
    {
        switch (record.Kind)
        {
            case WalRecordKind.Metadata:
                ExamineMetadata(record);
                break;
            case WalRecordKind.Entry:
                ExamineEntry(record, record.ReadEntry());
                break;
            case WalRecordKind.State:
                ExamineState(record, record.ReadHardState());
                break;
            case WalRecordKind.Snapshot:
                ExamineSnapshot(record.ReadSnapshot());
                break;
        }
    }

    private void ExamineMetadata(in WalRecord record)
    {
        if (_metadata is null)
        {
            _metadata = record.Data.ToArray();
            try
            {
                _facts.Identity = Metadata.Parser.ParseFrom(_metadata);
            }
            catch (InvalidProtocolBufferException)
            {
                findings.Error(Check, record.Path, "the metadata, which names the member and its cluster, cannot be read", RestoreMember, record.Offset);
            }
        }
        else if (!record.Data.Span.SequenceEqual(_metadata))
        {
            findings.Error(
                Check,
                record.Path,
                $"the metadata is {Convert.ToHexStringLower(record.Data.Span)}, but {Convert.ToHexStringLower(_metadata)} in earlier segments",
                $"The directory contains segments of different members. Remove those of the other member. If that is not possible: {RestoreMember}",
                record.Offset);
        }
    }

    private void ExamineEntry(in WalRecord record, in Entry entry)
    {
        if (_facts.Terms.Last > 0 && entry.Index > _facts.LastIndex + 1)
        {
            if (!_mayHaveGap)
                findings.Error(Check, record.Path, $"entry {entry.Index} follows entry {_facts.LastIndex}: entries between them are missing", RestoreMember, record.Offset);
            _facts.IsWhole = false;
            _facts.Terms.Clear();
        }
        else if (_facts.Terms.Last > 0)
        {
            CheckTerm(record, entry);
        }

        _mayHaveGap = false;
        ulong index = entry.Index;
        if (index <= _facts.Terms.Last)
        {
            _facts.MembershipEntries.RemoveAll(other => other.Index >= index);
            _facts.NewerEntries.RemoveAll(other => other.Index >= index);
        }

        _facts.Terms.Put(index, entry.Term);
        ExamineContent(record, entry);
    }

    private void CheckTerm(in WalRecord record, in Entry entry)
    {
        if (entry.Index <= _facts.HardState.Commit && _facts.Terms.At(entry.Index) is { } committed && committed != entry.Term)
        {
            findings.Error(Check, record.Path, $"entry {entry.Index} of term {entry.Term} replaces a committed entry of term {committed}", RestoreMember, record.Offset);
        }
        else if (_facts.Terms.At(entry.Index - 1) is { } before && entry.Term < before)
        {
            findings.Error(Check, record.Path, $"entry {entry.Index} has term {entry.Term}, lower than term {before} of the entry before it", RestoreMember, record.Offset);
        }
    }

    private void ExamineContent(in WalRecord record, in Entry entry)
    {
        InternalRaftRequest? request = EntryKind.RequestOf(entry, out string? problem);
        problem ??= ChangeProblem(entry);
        if (problem is not null)
            findings.Warning(Check, record.Path, problem, "This version cannot apply the entry, and stops when it has to. Start the member with the version that wrote the entry.", record.Offset);
        else if (entry.Type != EntryType.Normal || request?.ClusterMemberAttrSet is not null)
            _facts.MembershipEntries.Add(entry with { Data = entry.Data.ToArray() });

        if (entry.Type == EntryType.Normal && EntryDecoder.IsVersion2(entry.Data.Span))
            _facts.LastVersion2Entry = entry.Index;

        // Requests of clients are known to all versions; only requests between members have changed since 3.5.
        string kind = EntryKind.Of(entry, request, problem);
        if (problem is null && !WrittenByClients.Contains(kind) && EntryVersions.NeededFor([entry]) is { } needed && needed > Unmarked)
            _facts.NewerEntries.Add((entry.Index, kind, needed));
    }

    /// <summary>Gets the reason why a membership change cannot be read; null if it can.</summary>
    private static string? ChangeProblem(in Entry entry)
    {
        try
        {
            switch (entry.Type)
            {
                case EntryType.ConfChange:
                    ConfChange change = RaftCodec.ReadConfChange(entry.Data);
                    if (change.Type is ConfChangeType.AddNode or ConfChangeType.AddLearnerNode or ConfChangeType.UpdateNode)
                        MemberJson.ReadContext(change.Context, $"entry {entry.Index}");
                    return null;
                case EntryType.ConfChangeV2:
                    RaftCodec.ReadConfChangeV2(entry.Data);
                    return null;
                default:
                    return null;
            }
        }
        catch (Exception malformed) when (malformed is RaftWireException or CorruptionException)
        {
            return $"entry {entry.Index} is a membership change that cannot be read: {malformed.Message}";
        }
    }

    private void ExamineState(in WalRecord record, HardState state)
    {
        HardState before = _facts.HardState;
        if (state.Term < before.Term)
            findings.Error(Check, record.Path, $"term {state.Term} is recorded after term {before.Term}", RestoreMember, record.Offset);
        if (state.Commit < before.Commit)
            findings.Warning(
                Check, record.Path, $"commit index {state.Commit} is recorded after {before.Commit}", "Start this member only together with the other members of its cluster.", record.Offset);
        _facts.HardState = state;
    }

    private void ExamineSnapshot(WalSnapshot snapshot)
    {
        _facts.Snapshots.Add(snapshot);

        // A snapshot from a leader replaces the log up to its index.
        if (snapshot.Index > _facts.Terms.Last)
        {
            _facts.Terms.Clear();
            _mayHaveGap = true;
        }
    }

    private void CheckEnds(IReadOnlyList<WalSegment> segments)
    {
        ulong commit = _facts.HardState.Commit;
        WalSnapshot[] committed = [.. _facts.Snapshots.Where(snapshot => snapshot.Index <= commit)];
        if (committed.Length > 0)
            _facts.Start = committed[^1];
        if (_facts.Snapshots.Count > 0 && _facts.Snapshots[^1].Index > commit && !isInUse)
        {
            findings.Notice(
                Check, segments[^1].Path, $"the last snapshot record, at index {_facts.Snapshots[^1].Index}, is not known to be committed",
                "Nothing to do: the next start uses the snapshot before it.");
        }

        if (segments[0].FirstIndex > _facts.Start.Index)
        {
            findings.Error(
                Check, segments[0].Path, $"the log starts with entry {segments[0].FirstIndex}, but the snapshot is at index {_facts.Start.Index}: entries between them are missing",
                $"Put the earlier segments back. Otherwise: {RestoreMember}", 0);
        }

        if (_facts.IsWhole && commit > _facts.LastIndex)
        {
            findings.Error(
                Check,
                segments[^1].Path,
                $"entries up to {commit} were committed, but the log ends at {_facts.LastIndex}: acknowledged writes are lost",
                RestoreMember);
        }
    }
}
