using System.Buffers.Binary;
using Tenet.Bolt;

namespace Tenet.State.Backends;

/// <summary>The content of the database file at one commit (docs/spec/storage.md, 7.1). Later commits do not change it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class BackendImage : IDisposable
{
    private readonly BackendRead _read;
    private readonly BoltReadTransaction _transaction;
    private Action? _closed;
    private long _position;

    internal BackendImage(BackendRead read, Action? closed)
    {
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
    /// <exception cref="Foundation.CorruptionException">The record is damaged. The image can still be copied.</exception>
    public long Revision =>
        _transaction.Bucket(BucketNames.Of(Bucket.Key))?.Cursor() is { } records && records.Last() && Mvcc.Revision.TryRead(records.Key, out Mvcc.Revision last, out _) ? last.Main : 0;

    /// <summary>Reads all pages in use and verifies their checksums, also of those that were verified before.</summary>
    /// <exception cref="Foundation.CorruptionException">A page is damaged.</exception>
    public void Verify() => _transaction.Verify();

    /// <summary>Copies the next bytes.</summary>
    /// <returns>Bytes copied; 0 after the last.</returns>
    public int Read(Span<byte> buffer)
    {
        int copied = _position >= Length ? 0 : _transaction.ReadImage(_position, buffer);
        _position += copied;
        return copied;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _read.Dispose();
        Interlocked.Exchange(ref _closed, null)?.Invoke();
    }
}
