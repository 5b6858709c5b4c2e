namespace Tenet.Foundation.Files;

/// <summary>
/// A read-only view of a file, in which later writes are visible. It is valid until disposed: code that returns spans of it must keep it
/// alive.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IFileMapping : IDisposable
{
    /// <summary>The mapped length in bytes, which may exceed the file's.</summary>
    long Capacity { get; }

    /// <summary>Gets bytes of the file without a copy. The range must be within the file's current length.</summary>
    ReadOnlySpan<byte> Slice(long offset, int length);

    /// <summary>Same as <see cref="Slice"/>, as memory. The caller must keep the mapping alive.</summary>
    ReadOnlyMemory<byte> SliceMemory(long offset, int length);

    /// <summary>Locks the first bytes of the file in memory until the mapping is disposed.</summary>
    /// <exception cref="IOException">The system does not allow to lock that much.</exception>
    void Lock(long length);
}
