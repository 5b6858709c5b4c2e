using Tenet.Foundation.Files;

namespace Tenet.Simulation.Planted;

/// <summary>A file system that leaves out the checksums of database pages, so that no change of a page is noticed.</summary>
internal sealed class ChecksumFilter(IFileSystem inner) : FileSystemFilter(inner)
{
    private const int PageBytes = 4096;

    protected override IFile Wrap(IFile file) => file.Path.EndsWith("/db", StringComparison.Ordinal) ? new DatabaseFile(file) : file;

    private sealed class DatabaseFile(IFile file) : FileFilter(file)
    {
        public override void Write(ReadOnlySpan<byte> buffer, long offset)
        {
            byte[] bytes = buffer.ToArray();
            for (long end = (offset / PageBytes + 1) * PageBytes - offset; end <= bytes.Length; end += PageBytes)
            {
                if (end >= 8 && bytes.AsSpan((int)end - 8).StartsWith("TnCk"u8))
                    bytes.AsSpan((int)end - 8, 8).Clear();
            }

            // A meta page must not claim them either.
            if (offset is 0 or PageBytes && bytes.Length >= PageBytes)
                bytes.AsSpan(10, 2).Clear();
            base.Write(bytes, offset);
        }
    }
}
