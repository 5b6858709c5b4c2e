using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Raft;
using Tenet.Wal.Records;
using Tenet.Wal.Segments;

namespace Tenet.Wal;

/// <summary>Creates, opens, repairs and inspects logs.</summary>
public sealed partial class WriteAheadLog
{
    /// <summary>
    /// True if the directory contains a log: at least one segment. This alone distinguishes a restart from a new member
    /// (docs/spec/storage.md, 1.1).
    /// </summary>
    public static bool Exists(IFileSystem files, string directory) => new LogDirectory(files, directory).HasLog;

    /// <summary>
    /// Creates a log that contains only the metadata. Its segment is written under another name and then renamed, so that a power failure leaves a
    /// complete log or none.
    /// </summary>
    /// <param name="files">The file system.</param>
    /// <param name="directory">The directory of the log. It may exist, also as a mount point. Other files in it stay.</param>
    /// <param name="metadata">The metadata, which each segment repeats: member and cluster ID.</param>
    /// <param name="options">The options.</param>
    /// <exception cref="IOException">A log exists already, or the disk failed.</exception>
    public static WriteAheadLog Create(IFileSystem files, string directory, ReadOnlySpan<byte> metadata, WalOptions options)
    {
        directory = directory.TrimEnd('/');
        if (Exists(files, directory))
            throw new IOException($"file already exists: {directory} holds a write-ahead log");

        DurableDirectory.Create(files, directory);
        WriteAheadLog log = new(files, directory, options, metadata, [], checksum: 0);
        (IFile file, log._zeros) = log._next.TakeFirst();
        Segment first = new(file, directory, new SegmentName(0, 0));
        try
        {
            log._segments.Add(first);
            log.AppendHeader();
            log._encoder.Append(WalSnapshot.Beginning);
            log.Flush();
            file.SyncData();
            log._hasUnsyncedBytes = false;
            DurableName.Rename(files, file.Path, first.Path);
            return log;
        }
        catch
        {
            // The next start must not regard this as the log of a member that was running.
            file.Dispose();
            files.DeleteFile(first.Path);
            files.DeleteFile(file.Path);
            throw;
        }
    }

    /// <summary>
    /// Opens a log for appending and reads the entries after the snapshot. An incomplete record at the end is removed
    /// (docs/spec/storage.md, 2.11); any other damage is refused.
    /// </summary>
    /// <exception cref="CorruptionException">Durable data has changed, or a segment is missing.</exception>
    /// <exception cref="FileNotFoundException">There is no log, or it starts after the snapshot.</exception>
    /// <exception cref="IOException">Another process has the log open, or the disk failed.</exception>
    public static WalRecovery Open(IFileSystem files, string directory, WalSnapshot from, WalOptions options)
    {
        directory = directory.TrimEnd('/');
        List<SegmentName> names = SegmentDirectory.NamesFrom(files, directory, from.Index, options.Log);
        List<Segment> segments = SegmentDirectory.OpenForAppending(files, directory, names);
        try
        {
            LogContents contents = new(from);
            RecordReader reader = new(segments);
            contents.AddAll(reader);
            reader.ThrowIfTornEarly();
            bool isHeaderWhole = IsHeaderWhole(contents, reader);
            if (reader.End == ReadEnd.Torn)
                KeepBroken(files, directory, reader, options.Log);

            WriteAheadLog log = new(files, directory, options, contents.Metadata.Span, segments, reader.Checksum)
            {
                _hardState = contents.HardState,
                _lastIndex = contents.LastIndex,
            };
            log.BeginAppending(isHeaderWhole ? reader.Offset : 0);
            return new WalRecovery(log, contents, repaired: reader.End == ReadEnd.Torn);
        }
        catch
        {
            segments.ForEach(segment => segment.Dispose());
            throw;
        }
    }

    /// <summary>
    /// Gets the snapshot records whose index is committed, oldest first, including that of index 0 (docs/spec/storage.md, 2.13). Takes no
    /// lock, and ignores an incomplete record at the end of the log.
    /// </summary>
    /// <exception cref="CorruptionException">Durable data has changed.</exception>
    /// <exception cref="FileNotFoundException">There is no log.</exception>
    public static IReadOnlyList<WalSnapshot> ValidSnapshots(IFileSystem files, string directory, ILog? log = null)
    {
        directory = directory.TrimEnd('/');
        LogContents contents = Inspect(files, directory, SegmentDirectory.Names(files, directory, log ?? NoLog.Instance), WalSnapshot.Beginning);
        contents.Snapshots.RemoveAll(snapshot => snapshot.Index > contents.HardState.Commit);
        return contents.Snapshots;
    }

    /// <summary>Reads the log from the snapshot on and checks everything except the content of entries. Takes no lock.</summary>
    /// <returns>The last hard state.</returns>
    /// <exception cref="CorruptionException">Durable data has changed, or the snapshot's record is missing or has another term.</exception>
    /// <exception cref="FileNotFoundException">There is no log, or it starts after the snapshot.</exception>
    public static HardState Verify(IFileSystem files, string directory, WalSnapshot snapshot)
    {
        directory = directory.TrimEnd('/');
        List<SegmentName> names = SegmentDirectory.NamesFrom(files, directory, snapshot.Index, NoLog.Instance);
        LogContents contents = Inspect(files, directory, names, snapshot);
        return contents.FoundSnapshot
            ? contents.HardState
            : throw new CorruptionException(
                directory, 0, $"a record of the snapshot at index {snapshot.Index}", "none (wal: snapshot not found)");
    }

    /// <summary>
    /// Gets the entries after the newest committed snapshot. Takes no lock and ignores an incomplete last record, so the log may be in use.
    /// </summary>
    /// <exception cref="CorruptionException">Durable data has changed, or a record was being written.</exception>
    /// <exception cref="FileNotFoundException">There is no log.</exception>
    public static IReadOnlyList<Entry> EntriesAfterSnapshot(IFileSystem files, string directory)
    {
        directory = directory.TrimEnd('/');
        IReadOnlyList<WalSnapshot> snapshots = ValidSnapshots(files, directory);
        WalSnapshot from = snapshots.Count > 0 ? snapshots[^1] : WalSnapshot.Beginning;
        List<Segment> segments = SegmentDirectory.OpenForReading(files, directory, SegmentDirectory.NamesFrom(files, directory, from.Index, NoLog.Instance));
        try
        {
            LogContents contents = new(from);
            RecordReader reader = new(segments);
            contents.AddAll(reader);
            reader.ThrowIfTornEarly();
            return contents.Entries;
        }
        finally
        {
            segments.ForEach(segment => segment.Dispose());
        }
    }

    /// <summary>
    /// Gets the last of <see cref="ValidSnapshots"/>. It reads no segment before the one that records it, so damage in a segment that the member
    /// does not need never costs it its log.
    /// </summary>
    internal static WalSnapshot LastSnapshot(IFileSystem files, string directory, ILog log)
    {
        directory = directory.TrimEnd('/');
        HardState newest = default;
        List<SegmentName> names = SegmentDirectory.Names(files, directory, log);
        for (int first = names.Count - 1; first >= 0; first--)
        {
            // Only the next segment shows that one has lost its end, and perhaps a snapshot with it.
            LogContents contents = Inspect(files, directory, [.. names.Skip(first).Take(2)], WalSnapshot.Beginning);

            // Each segment begins with the hard state, unless a crash has torn that beginning.
            if (newest == default)
                newest = contents.HardState;
            if (contents.Snapshots.FindLast(snapshot => snapshot.Index <= newest.Commit) is { } last)
                return last;
        }

        return WalSnapshot.Beginning;
    }

    private static LogContents Inspect(IFileSystem files, string directory, List<SegmentName> names, WalSnapshot from)
    {
        List<Segment> segments = SegmentDirectory.OpenForReading(files, directory, names);
        try
        {
            LogContents contents = new(from);
            RecordReader reader = new(segments);
            while (reader.Next(out Record record))
                contents.AddWithoutEntries(record);
            reader.ThrowIfTornEarly();
            return contents;
        }
        finally
        {
            segments.ForEach(segment => segment.Dispose());
        }
    }

    /// <summary>
    /// True if the last segment starts with checksum and metadata. They were synced before the segment got its name. Therefore only a
    /// segment without any record may lack them, and gets them again.
    /// </summary>
    private static bool IsHeaderWhole(LogContents contents, RecordReader reader)
    {
        Segment last = reader.Segment;
        if (contents.MetadataSeenIn == last.Path)
            return true;
        if (contents.MetadataSeenIn is not null && !HoldsRecords(last, reader.Offset, RecordEncoder.HeaderBytesMax(contents.Metadata.Length)))
            return false;
        throw new CorruptionException(last.Path, reader.Offset, "the header of a segment", "none");
    }

    private static bool HoldsRecords(Segment segment, long from, long headerBytesMax)
    {
        if (segment.Length < headerBytesMax)
            return false;
        byte[] piece = new byte[64 * 1024];
        for (long at = from; at < segment.Length;)
        {
            int count = segment.File.Read(piece, at);
            if (count == 0)
                break;
            if (piece.AsSpan(0, count).ContainsAnyExcept((byte)0))
                return true;
            at += count;
        }

        return false;
    }

    private static bool HasSpareSpace(IFileSystem files, string directory, Segment segment) =>
        (files.FreeBytes(directory) ?? long.MaxValue) >= 3 * Math.Max(segment.Length, new WalOptions().SegmentBytes);

    /// <summary>Keeps a copy of the last segment as <c>.broken</c> before the incomplete record at its end is removed.</summary>
    private static void KeepBroken(IFileSystem files, string directory, RecordReader reader, ILog log)
    {
        Segment torn = reader.Segment;
        log.Info("repairing", new LogField("path", torn.Path), new LogField("offset", reader.Offset), new LogField("found", reader.TornBecause));

        // The copy is only for diagnosis. It must not keep a member from starting, or take what the next segment and the database need.
        if (!HasSpareSpace(files, directory, torn))
        {
            log.Warn("keeping no copy of the torn segment, because the disk is nearly full", new LogField("path", torn.Path));
            return;
        }

        using (DurableFile broken = new(files, torn.Path + LogDirectory.BrokenSuffix, draft: NextSegment.PathOf(directory, 0)))
        {
            byte[] piece = new byte[1 << 20];
            while (broken.Length < torn.Length && torn.File.Read(piece, broken.Length) is > 0 and int count)
                broken.Write(piece.AsSpan(0, count));
            broken.Finish();
        }

        log.Info("repaired", new LogField("path", torn.Path), new LogField("error", "unexpected EOF"));
    }

    /// <summary>
    /// Continues the last segment after its last valid record. The segment keeps its space, because a full disk would not give it again. Data
    /// that was read may be only in the page cache of the system if the writing process was killed, so everything is synced before it is used.
    /// </summary>
    private void BeginAppending(long position)
    {
        Segment tail = _segments[^1];
        TornEnd.Erase(tail.File, position);
        Rewrite(tail.File, position);

        // An incomplete frame at the end would look torn at the next start.
        long length = tail.Length / RecordEncoder.FrameAlignment * RecordEncoder.FrameAlignment;
        if (length < tail.Length)
            tail.File.SetLength(length);

        // A copy of a segment has holes in place of its reserved space. On a tight disk, a segment of a larger size is used up before the next is needed.
        if (HasSpareSpace(_files, _directory, tail))
            tail.File.Preallocate(length);
        else
            _tailBytes = Math.Max(_tailBytes, length);
        _position = position;
        _zeros = new ZeroFill(tail.File);
        if (position == 0)
        {
            AppendHeader();
            Flush();
        }

        tail.File.Sync();
        _hasUnsyncedBytes = false;
        _files.SyncDirectory(_directory);
    }

    /// <summary>
    /// Writes the same bytes again, so that the next sync writes them to the disk. After a failed sync, the kernel marks pages as clean although they
    /// never reached the disk.
    /// </summary>
    private static void Rewrite(IFile file, long length)
    {
        byte[] piece = new byte[(int)Math.Min(length, 1 << 20)];
        for (long at = 0; at < length;)
        {
            int count = file.Read(piece.AsSpan(0, (int)Math.Min(piece.Length, length - at)), at);
            file.Write(piece.AsSpan(0, count), at);
            at += count;
        }
    }
}
