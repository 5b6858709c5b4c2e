using Tenet.Foundation.Files;

namespace Tenet.Server.Tests.Support;

/// <summary>A disk that cannot read certain files and directories.</summary>
/// <param name="inner">The disk.</param>
/// <param name="isUnreadable">Tells which paths.</param>
internal sealed class BrokenFiles(IFileSystem inner, Predicate<string> isUnreadable) : IFileSystem
{
    /// <summary>Receives the offset and the length of each read.</summary>
    public Action<long, int>? Reading { get; init; }

    public IFile Open(string path, FileOpenMode mode, FileAccess access, UnixFileMode permissions = FilePermissions.Private) =>
        new BrokenFile(inner.Open(path, mode, access, permissions), path, isUnreadable, Reading);

    public bool FileExists(string path) => inner.FileExists(path);

    public bool DirectoryExists(string path) => inner.DirectoryExists(path);

    public void CreateDirectory(string path) => inner.CreateDirectory(path);

    public IReadOnlyList<string> List(string directory) => isUnreadable(directory) ? throw Unreadable(directory) : inner.List(directory);

    public void Rename(string source, string target) => inner.Rename(source, target);

    public void DeleteFile(string path) => inner.DeleteFile(path);

    public void DeleteDirectory(string path) => inner.DeleteDirectory(path);

    public void SyncDirectory(string path) => inner.SyncDirectory(path);

    private static IOException Unreadable(string path) => new($"{path}: Input/output error");

    private sealed class BrokenFile(IFile file, string path, Predicate<string> isUnreadable, Action<long, int>? reading) : IFile
    {
        public string Path => file.Path;

        public long Length => file.Length;

        public int Read(Span<byte> buffer, long offset)
        {
            reading?.Invoke(offset, buffer.Length);
            return isUnreadable(path) ? throw Unreadable(path) : file.Read(buffer, offset);
        }

        public void Write(ReadOnlySpan<byte> buffer, long offset) => file.Write(buffer, offset);

        public void SetLength(long length) => file.SetLength(length);

        public void Preallocate(long length) => file.Preallocate(length);

        public void SyncData() => file.SyncData();

        public void Sync() => file.Sync();

        public bool TryLock(FileLockKind kind, bool exclusive = true) => file.TryLock(kind, exclusive);

        public IFileMapping Map(long capacity) => file.Map(capacity);

        public void Dispose() => file.Dispose();
    }
}
