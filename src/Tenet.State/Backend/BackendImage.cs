using System.Buffers.Binary;
using Tenet.Bolt;

namespace Tenet.State.Backends;

/// <summary>The content of the database file at one commit (docs/spec/storage.md, 7.1). Later commits do not change it.</summary>
/// <remarks>It is the one way on which a database leaves a member, and it cannot be read to its end if it is damaged.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class BackendImage : IDisposable
{
    private readonly BackendRead _read;
    private readonly BoltReadTransaction _transaction;
    private Action? _closed;
    private RecordView _records;
    private VerifiedImage? _verified;

    internal BackendImage(BackendRead read, RecordView records, Action? closed)
    {
        _records = records;
        _closed = closed;
        _read = read;
        _transaction = read.Committed;
        Length = _transaction.ImageLength;
        try
        {
            if (_transaction.Bucket(BucketNames.Of(Bucket.Meta)) is { } meta
                && meta.TryGet(MetaKeys.ConsistentIndex, out ReadOnlySpan<byte> index) && index.Length == sizeof(ulong))
            {
                ConsistentIndex = BinaryPrimitives.ReadUInt64BigEndian(index);
            }
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>The size in bytes.</summary>
    public long Length { get; }

    /// <summary>The consistent index in the image; 0 if none.</summary>
    public ulong ConsistentIndex { get; }

    /// <summary>The revision of the last record in the image; 0 if there is none.</summary>
    /// <exception cref="Foundation.CorruptionException">The record is damaged.</exception>
    public long Revision =>
        _transaction.Bucket(BucketNames.Of(Bucket.Key))?.Cursor() is { } records && records.Last() && Mvcc.Revision.TryRead(records.Key, out Mvcc.Revision last, out _) ? last.Main : 0;

    /// <summary>
    /// Reads all pages in use and verifies their checksums, and compares the records that these may not cover with the table. The first
    /// <see cref="Read"/> does that otherwise.
    /// </summary>
    /// <exception cref="Foundation.CorruptionException">The database is damaged.</exception>
    public void Verify() => _ = Verified();

    /// <summary>Copies the next bytes.</summary>
    /// <returns>Bytes copied; 0 after the last.</returns>
    /// <exception cref="Foundation.CorruptionException">The database is damaged. What was read before must not be used.</exception>
    public int Read(Span<byte> buffer)
    {
        _transaction.ThrowIfEnded();
        return Verified().Read(buffer);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _read.Dispose();
        Interlocked.Exchange(ref _closed, null)?.Invoke();
    }

    private VerifiedImage Verified()
    {
        if (_verified is not null)
            return _verified;
        VerifiedImage image = _transaction.OpenImage();

        // Damage can also take the checksum of a page away.
        if (_records.Table is { } table)
            CompareUpTo(Math.Max(table.UnprotectedUpTo, image.LacksChecksums ? Revision : -1));
        _records = default;
        return _verified = image;
    }

    private void CompareUpTo(long revision)
    {
        foreach (RecordRow row in _records.All().From(default).TakeWhile(row => row.Revision.Main <= revision))
        {
            bool exists = _read.TryGetNextRecord(row.Key, out ReadOnlySpan<byte> value);
            RecordComparison.RequireEqual(row, exists ? RecordRow.Of(row.Key, value) : null, _transaction.Path);
        }
    }
}
