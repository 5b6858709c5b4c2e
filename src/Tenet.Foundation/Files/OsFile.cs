using Microsoft.Win32.SafeHandles;

namespace Tenet.Foundation.Files;

internal sealed class OsFile(SafeFileHandle handle, string path, FileAccess access) : IFile
{
    public string Path => path;

    public long Length => RandomAccess.GetLength(handle);

    public SafeFileHandle Handle => handle;

    bool IFile.IsLastReference => OperatingSystem.IsLinux() && Posix.HasNoName(handle) && Posix.IsOpenOnlyHere(handle);

    bool IFile.OverwritesInPlace => OperatingSystem.IsLinux() && VolumeSpace.IsExtOrXfs(handle);

    public int Read(Span<byte> buffer, long offset)
    {
        int total = 0;
        while (total < buffer.Length)
        {
            int read = RandomAccess.Read(handle, buffer[total..], offset + total);
            if (read == 0)
                break;
            total += read;
        }

        return total;
    }

    public void Write(ReadOnlySpan<byte> buffer, long offset) => RandomAccess.Write(handle, buffer, offset);

    public void SetLength(long length) => RandomAccess.SetLength(handle, length);

    public void Preallocate(long length)
    {
        if (!Posix.TryPreallocate(handle, length, path) && Length < length)
            SetLength(length);
    }

    public void SyncData()
    {
        if (OperatingSystem.IsWindows())
            Sync();
        else
            Posix.SyncData(handle, path);
    }

    bool IFile.TryWriteBehind() => Posix.TryWriteBehind(handle, path);

    void IFile.DropCached(long from) => Posix.DropCached(handle, from);

    public void Sync()
    {
        if (OperatingSystem.IsWindows())
#pragma warning disable RS0030 // On Windows it reports a failure.
            RandomAccess.FlushToDisk(handle);
#pragma warning restore RS0030
        else
            Posix.Sync(handle, path);
    }

    public bool TryLock(FileLockKind kind, bool exclusive = true)
    {
        if (OperatingSystem.IsWindows())
            return true;
        return kind == FileLockKind.Flock ? Posix.TryFlock(handle, exclusive, path) : Posix.TryOfdLock(handle, exclusive, path);
    }

    public IFileMapping Map(long capacity) => new OsFileMapping(handle, capacity, path, canGrow: access != FileAccess.Read);

    public void Dispose() => handle.Dispose();
}
