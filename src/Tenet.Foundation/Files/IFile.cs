namespace Tenet.Foundation.Files;

/// <summary>An open file, addressed by offset. Safe for concurrent reads; writes and length changes have one caller at a time.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IFile : IDisposable
{
    /// <summary>The path with which it was opened.</summary>
    string Path { get; }

    /// <summary>The length in bytes.</summary>
    long Length { get; }

    /// <summary>True if it is known that the file has no name left, and that nobody else has it open. Only then can nobody miss its content.</summary>
    internal bool IsLastReference => false;

    /// <summary>True if it is known that a write to a block that was written before changes no extent. Copy-on-write file systems always change one.</summary>
    internal bool OverwritesInPlace => false;

    /// <summary>Reads until <paramref name="buffer"/> is full or the file ends.</summary>
    /// <returns>Bytes read; fewer than asked only at the end of the file.</returns>
    int Read(Span<byte> buffer, long offset);

    /// <summary>Writes all bytes, extending the file if needed. Durable only after <see cref="SyncData"/>.</summary>
    void Write(ReadOnlySpan<byte> buffer, long offset);

    /// <summary>Sets the length; new bytes read as zero.</summary>
    void SetLength(long length);

    /// <summary>Reserves space up to <paramref name="length"/> and extends the file to it (zeros); never shortens it.</summary>
    void Preallocate(long length);

    /// <summary>Makes the content durable, and the metadata that is needed to read it (fdatasync).</summary>
    void SyncData();

    /// <inheritdoc cref="Posix.TryWriteBehind"/>
    internal bool TryWriteBehind() => false;

    /// <summary>Asks the system to free the clean pages of its cache from an offset on.</summary>
    internal void DropCached(long from)
    {
        // Only real files have such a cache.
    }

    /// <summary>Makes content and metadata durable (fsync).</summary>
    void Sync();

    /// <summary>Locks the whole file without waiting. The lock is held until the file is closed.</summary>
    /// <returns>False if another open file holds it.</returns>
    bool TryLock(FileLockKind kind, bool exclusive = true);

    /// <summary>
    /// Maps the file for reading. <paramref name="capacity"/> may exceed the length; only bytes within the length may be accessed.
    /// </summary>
    IFileMapping Map(long capacity);
}
