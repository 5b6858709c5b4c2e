using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Raft;
using Tenet.Wal.Records;
using Tenet.Wal.Segments;

namespace Tenet.Wal;

/// <summary>
/// The Raft log on disk in etcd's format (docs/spec/storage.md, part 2): records in segments, linked by a running checksum. Everything that
/// was saved when <see cref="Save"/> returned survives a power failure, and recovery always returns a prefix of what was saved.
/// </summary>
/// <remarks>
/// Only one thread at a time may use it, except for the calls that prepare the next segment. After a failed write or sync it refuses all further
/// operations, because the content of the disk is unknown until the log is opened again.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class WriteAheadLog : IDisposable
{
    // A new commit index alone is kept in memory until the next record; more than this is written without a sync.
    private const int BufferedBytesMax = 128 * 1024;

    // Larger batches are written in several steps.
    private const int WriteBytesMax = 1024 * 1024;

    // Where no zeros lie ahead, as in the segment of a start, one sync writes so many for the following ones.
    private const int FillBytes = 256 * 1024;

    // The next segment gets zeros a little faster than this one gets records, so it has all when it is needed.
    private const double FillLead = 1.1;

    private static readonly TimeSpan SlowSync = TimeSpan.FromSeconds(1);

    private readonly IFileSystem _files;
    private readonly string _directory;
    private readonly WalOptions _options;
    private readonly byte[] _metadata;
    private readonly RecordEncoder _encoder;
    private readonly NextSegment _next;
    private readonly AppendRate _rate;

    // The locked segments in order. The last one is being appended to.
    private readonly List<Segment> _segments;
    private ZeroFill? _zeros;
    private long _position;

    // The size at which the last segment is finished.
    private long _tailBytes;
    private bool _hasUnsyncedBytes;
    private HardState _hardState;
    private ulong _lastIndex;
    private bool _failed;
    private bool _disposed;

    private WriteAheadLog(
        IFileSystem files, string directory, WalOptions options, ReadOnlySpan<byte> metadata, List<Segment> segments, uint checksum)
    {
        _files = files;
        _directory = directory;
        _options = options;
        _metadata = metadata.ToArray();
        _segments = segments;
        _tailBytes = options.SegmentBytes;
        _encoder = new RecordEncoder(checksum);
        _next = new NextSegment(files, directory, options.SegmentBytes);
        _rate = new AppendRate(options.Time);
    }

    /// <summary>The index of the last entry, or of a later snapshot. The next saved entry may have at most this index plus one.</summary>
    public ulong LastIndex => _lastIndex;

    /// <summary>True if <see cref="PrepareNextSegment"/> has work to do. Any thread.</summary>
    public bool NeedsNextSegment => !_next.IsReady;

    /// <summary>The commit index that was last saved.</summary>
    internal ulong CommitIndex => _hardState.Commit;

    /// <summary>The used share of the present segment. Any thread.</summary>
    internal double SegmentFill => (double)Volatile.Read(ref _position) / Volatile.Read(ref _tailBytes);

    private bool WantsZeros => !_options.UnsafeNoFsync && !_rate.IsHigh;

    /// <summary>
    /// Appends entries and then the hard state. They are durable afterwards if there are entries, or if term or vote have changed. A new
    /// commit index alone stays in memory until the next durable operation (docs/spec/storage.md, 2.7).
    /// </summary>
    /// <param name="hardState">The new hard state; null or empty if it has not changed.</param>
    /// <param name="entries">
    /// Entries without gaps. If the first one has the index of a saved entry, it replaces that entry and all later ones.
    /// </param>
    /// <exception cref="IOException">A write or sync failed, now or earlier. The log accepts nothing more.</exception>
    public void Save(HardState? hardState, IReadOnlyList<Entry> entries)
    {
        ThrowIfUnusable();
        HardState state = hardState ?? default;
        int count = entries.Count;
        if (count == 0 && state.IsEmpty)
            return;

        bool mustSync = count > 0 || state.MustSyncAfter(_hardState);
        _failed = true;
        for (int i = 0; i < count; i++)
            AppendEntry(entries[i]);
        if (!state.IsEmpty)
        {
            _encoder.Append(state);
            _hardState = state;
        }

        if (_position + _encoder.Length >= _tailBytes)
            Cut();
        else if (mustSync)
            FlushAndSync();
        else if (_encoder.Length > BufferedBytesMax)
            Flush();
        _failed = false;
    }

    /// <summary>Appends a snapshot record, which is durable afterwards. The snapshot itself must be durable before.</summary>
    /// <exception cref="IOException">A write or sync failed, now or earlier. The log accepts nothing more.</exception>
    public void SaveSnapshot(WalSnapshot snapshot)
    {
        ThrowIfUnusable();
        Invariant.That(
            snapshot.Index == 0 || snapshot.ConfState is not null,
            $"Saved (not-initial) snapshot is missing ConfState: index {snapshot.Index}, term {snapshot.Term}");
        _failed = true;
        _encoder.Append(snapshot);
        _lastIndex = Math.Max(_lastIndex, snapshot.Index);
        FlushAndSync();
        _failed = false;
    }

    /// <summary>Makes everything saved so far durable.</summary>
    /// <exception cref="IOException">A write or sync failed, now or earlier. The log accepts nothing more.</exception>
    public void Sync()
    {
        ThrowIfUnusable();
        _failed = true;
        FlushAndSync();
        _failed = false;
    }

    /// <summary>Writes everything saved so far without a sync. It then survives the end of the process, but maybe not a power failure.</summary>
    /// <exception cref="IOException">A write or sync failed, now or earlier. The log accepts nothing more.</exception>
    internal void Write()
    {
        ThrowIfUnusable();
        _failed = true;
        Flush();
        _failed = false;
    }

    /// <summary>
    /// Creates the file of the next segment in advance, so that the appending thread only has to write its header. The owner calls this
    /// after opening the log and whenever <see cref="NeedsNextSegment"/> is true, on a thread that may wait for the disk. Otherwise the
    /// file is created when it is needed.
    /// </summary>
    /// <exception cref="IOException">
    /// There is no disk space. Nothing is lost: the appending thread tries again when it needs the file.
    /// </exception>
    public void PrepareNextSegment() => _next.Prepare();

    /// <summary>Writes one step of zeros into the next segment, if that is due (<see cref="ZeroFill"/>). Any thread that may wait for the disk.</summary>
    /// <returns>False if there was nothing to do.</returns>
    internal bool TryFillNextSegment() => WantsZeros && _next.TryFill(upTo: (long)(FillLead * Volatile.Read(ref _position)));

    /// <inheritdoc cref="NextSegment.RemoveLeftovers"/>
    internal void RemoveLeftovers() => _next.RemoveLeftovers();

    /// <summary>
    /// Releases the locks of segments that are not needed for reading from a snapshot with this index, so that they can be deleted
    /// (docs/spec/storage.md, 2.12).
    /// </summary>
    public void ReleaseLocksTo(ulong index)
    {
        if (_segments.Count == 0)
            return;
        int next = _segments.FindIndex(segment => segment.Name.Index >= index);
        int released = next < 0 ? _segments.Count - 1 : Math.Max(0, next - 1);
        for (int i = 0; i < released; i++)
            _segments[i].Dispose();
        _segments.RemoveRange(0, released);
    }

    /// <summary>Makes all saved data durable, unless the log has failed, and closes it.</summary>
    /// <exception cref="IOException">The last sync failed. The files are closed nevertheless.</exception>
    public void Dispose()
    {
        if (_disposed)
            return;
        _disposed = true;
        try
        {
            if (!_failed)
                FlushAndSync();
        }
        finally
        {
            _segments.ForEach(segment => segment.Dispose());
            _segments.Clear();
            _next.Dispose();
        }
    }

    private void AppendEntry(in Entry entry)
    {
        Invariant.That(
            entry.Index > 0 && entry.Index <= _lastIndex + 1, $"entry {entry.Index} would leave a gap after {_lastIndex} in {_directory}");
        Invariant.That(entry.Term > 0, $"entry {entry.Index} has no term");
        _encoder.Append(entry);
        _lastIndex = entry.Index;
        if (_encoder.Length > WriteBytesMax)
            Flush();
    }

    /// <summary>
    /// Finishes the segment and begins the next one. All data appended so far is durable afterwards (docs/spec/storage.md, 2.8).
    /// </summary>
    private void Cut()
    {
        // A finished segment ends with its last record.
        Flush();
        _segments[^1].File.SetLength(_position);
        SyncTail();

        SegmentName name = new(_segments[^1].Name.Sequence + 1, _lastIndex + 1);
        (IFile file, _zeros) = _next.Take();
        Segment segment = new(file, _directory, name);
        _segments.Add(segment);
        (_position, _tailBytes) = (0, _options.SegmentBytes);
        AppendHeader();
        FlushAndSync();

        // The header must be durable before the name, and the name before anything is acknowledged that is only in this segment.
        DurableName.Rename(_files, file.Path, segment.Path);
    }

    private void AppendHeader()
    {
        _encoder.AppendChecksum();
        _encoder.AppendMetadata(_metadata);
        if (!_hardState.IsEmpty)
            _encoder.Append(_hardState);
    }

    private void FlushAndSync()
    {
        Flush();
        if (_hasUnsyncedBytes && _position > _zeros!.End && WantsZeros)
            _zeros.Write(_position, FillBytes, sends: false);
        SyncTail();
    }

    private void Flush()
    {
        int count = _encoder.Length;
        if (count == 0)
            return;
        long started = _options.Time.GetTimestamp();
        _segments[^1].File.Write(_encoder.Bytes, _position);
        _position += count;
        _rate.Add(count);
        _hasUnsyncedBytes = true;
        _encoder.Clear();
        _options.Observer?.Written(count, _options.Time.GetElapsedTime(started));
    }

    private void SyncTail()
    {
        if (!_hasUnsyncedBytes || _options.UnsafeNoFsync)
            return;
        long started = _options.Time.GetTimestamp();
        _segments[^1].File.SyncData();
        _hasUnsyncedBytes = false;
        TimeSpan elapsed = _options.Time.GetElapsedTime(started);
        _options.Observer?.Synced(elapsed);
        if (elapsed > SlowSync)
            _options.Log.Warn("slow fdatasync", new LogField("took", elapsed), new LogField("expected-duration", SlowSync));
    }

    private void ThrowIfUnusable()
    {
        ObjectDisposedException.ThrowIf(_disposed, this);
        if (_failed)
            throw new IOException($"The log in {_directory} takes nothing more: it failed earlier.");
    }
}
