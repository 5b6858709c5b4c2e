using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Tenet.Bench.Large.Floors;

/// <summary>A preallocated temporary file that is written from start to end, through the page cache.</summary>
internal sealed partial class FloorFile : IDisposable
{
    private const int StartWriting = 2;

    private readonly SafeFileHandle _file;
    private long _written;
    private long _flushed;

    public FloorFile(string directory, long bytes)
    {
        string path = Path.Combine(Directory.CreateDirectory(directory).FullName, Path.GetRandomFileName());
        _file = File.OpenHandle(path, FileMode.CreateNew, FileAccess.Write, FileShare.None, FileOptions.DeleteOnClose, bytes);
        RandomAccess.SetLength(_file, bytes);
    }

    /// <summary>The bytes that the disk has not been asked to write yet.</summary>
    public long Unflushed => _written - _flushed;

    public void Append(ReadOnlySpan<byte> bytes)
    {
        RandomAccess.Write(_file, bytes, _written);
        _written += bytes.Length;
    }

    /// <summary>Lets the disk work, without waiting for it.</summary>
    public void BeginFlush() => Flushed(SyncRange(_file, _flushed, Unflushed, StartWriting));

    public void Sync() => Flushed(SyncData(_file));

    public void Dispose() => _file.Dispose();

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static partial int SyncData(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "sync_file_range", SetLastError = true)]
    private static partial int SyncRange(SafeFileHandle file, long offset, long bytes, int flags);

    private void Flushed(int result) => _flushed = result == 0 ? _written : throw new IOException(Marshal.GetLastPInvokeErrorMessage());
}
