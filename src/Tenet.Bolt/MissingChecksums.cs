using Tenet.Bolt.Files;
using Tenet.Bolt.Pages;
using Tenet.Bolt.Space;
using Tenet.Foundation;
using Tenet.Foundation.Checksums;
using Tenet.Foundation.Files;

namespace Tenet.Bolt;

/// <summary>Gives checksums to the pages that bbolt wrote, so that later damage to them is found too (docs/spec/storage.md, 4.1).</summary>
internal static class MissingChecksums
{
    /// <summary>Writes in place and does not sync, so it is only for a file that nobody uses yet. A page without space for a checksum gets none.</summary>
    /// <exception cref="CorruptionException">The file is no database.</exception>
    public static void Add(IFile file)
    {
        Meta meta = MetaSelection.Read(file, out _);
        if (file.Length < meta.Size)
            throw new CorruptionException(file.Path, file.Length, $"{meta.HighWater} pages of {meta.PageSize} bytes", $"{file.Length} bytes");
        using IFileMapping mapping = file.Map(file.Length);
        PageSource pages = new(meta, mapping, verified: null, file.Path);
        FreePages free = FreePageScan.Load(pages);
        Span<byte> end = stackalloc byte[PageChecksum.Bytes];
        for (ulong id = 2; id < meta.HighWater; id += free.Contains(id) ? 1 : pages.CountOf(id))
        {
            ReadOnlySpan<byte> page = free.Contains(id) ? [] : pages.Raw(id);
            if (page.IsEmpty || !PageChecksum.IsMissing(page))
                continue;
            PageChecksum.Write(end, Crc32C.Compute(page[..^end.Length]));
            file.Write(end, pages.OffsetOf(id) + page.Length - end.Length);
        }
    }
}
