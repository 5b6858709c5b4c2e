using Tenet.Foundation.Files;
using Tenet.Foundation.Files.Simulation;

namespace Tenet.Utl.Tests.Support;

/// <summary>A disk on which every read that touches one of some bytes fails.</summary>
internal sealed class BadSectors(SimFileSystem files) : WritingFiles(files, static _ => { })
{
    public List<(string Path, long Offset)> Places { get; } = [];

    public override IFile Open(string path, FileOpenMode mode, FileAccess access, UnixFileMode permissions = FilePermissions.Private)
    {
        IFile file = base.Open(path, mode, access, permissions);
        long[] bad = [.. Places.Where(place => place.Path == path).Select(static place => place.Offset)];
        return bad.Length == 0 ? file : new BadFile(file, bad);
    }

    private sealed class BadFile(IFile file, long[] bad) : IFile
    {
        public string Path => file.Path;

        public long Length => file.Length;

        public int Read(Span<byte> buffer, long offset)
        {
            long end = offset + buffer.Length;
            return bad.Any(each => offset <= each && each < end) ? throw new IOException("Input/output error") : file.Read(buffer, offset);
        }

        public void Write(ReadOnlySpan<byte> buffer, long offset) => throw new NotSupportedException();

        public void SetLength(long length) => throw new NotSupportedException();

        public void Preallocate(long length) => throw new NotSupportedException();

        public void SyncData() => throw new NotSupportedException();

        public void Sync() => throw new NotSupportedException();

        public bool TryLock(FileLockKind kind, bool exclusive = true) => file.TryLock(kind, exclusive);

        public IFileMapping Map(long capacity) => throw new NotSupportedException("a bad sector in a mapping ends the process");

        public void Dispose() => file.Dispose();
    }
}
