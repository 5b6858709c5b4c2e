using Tenet.Foundation.Files;

namespace Tenet.Simulation.Planted;

/// <summary>A file system that passes everything on, and lets a planted bug wrap some files.</summary>
internal abstract class FileSystemFilter(IFileSystem inner) : IFileSystem
{
    public IFile Open(string path, FileOpenMode mode, FileAccess access, UnixFileMode permissions = FilePermissions.Private) => Wrap(inner.Open(path, mode, access, permissions));

    public bool FileExists(string path) => inner.FileExists(path);

    public bool DirectoryExists(string path) => inner.DirectoryExists(path);

    public void CreateDirectory(string path) => inner.CreateDirectory(path);

    public IReadOnlyList<string> List(string directory) => inner.List(directory);

    public void Rename(string source, string target) => inner.Rename(source, target);

    public virtual void DeleteFile(string path) => inner.DeleteFile(path);

    public void DeleteDirectory(string path) => inner.DeleteDirectory(path);

    public void SyncDirectory(string path) => inner.SyncDirectory(path);

    protected abstract IFile Wrap(IFile file);
}

/// <summary>A file that passes everything on.</summary>
internal abstract class FileFilter(IFile file) : IFile
{
    public string Path => file.Path;

    public long Length => file.Length;

    public int Read(Span<byte> buffer, long offset) => file.Read(buffer, offset);

    public virtual void Write(ReadOnlySpan<byte> buffer, long offset) => file.Write(buffer, offset);

    public void SetLength(long length) => file.SetLength(length);

    public void Preallocate(long length) => file.Preallocate(length);

    public virtual void SyncData() => file.SyncData();

    public void Sync() => file.Sync();

    public bool TryLock(FileLockKind kind, bool exclusive = true) => file.TryLock(kind, exclusive);

    public IFileMapping Map(long capacity) => file.Map(capacity);

    public void Dispose() => file.Dispose();
}
