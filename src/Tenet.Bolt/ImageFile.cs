using Tenet.Bolt.Files;
using Tenet.Bolt.Pages;
using Tenet.Bolt.Space;
using Tenet.Foundation;
using Tenet.Foundation.Files;

namespace Tenet.Bolt;

/// <summary>Checks a copy of a database that has just been written, before it gets its name.</summary>
internal static class ImageFile
{
    /// <summary>Verifies all pages in use.</summary>
    /// <param name="file">The copy. Nobody else uses it.</param>
    /// <param name="addsChecksums">True to add those for which a page has space, without a sync.</param>
    /// <exception cref="CorruptionException">The file is damaged, or is no database.</exception>
    public static void Verify(IFile file, bool addsChecksums)
    {
        Meta meta = MetaSelection.Read(file, out _);
        if (file.Length < meta.Size)
            throw new CorruptionException(file.Path, file.Length, $"{meta.HighWater} pages of {meta.PageSize} bytes", $"{file.Length} bytes");
        using IFileMapping mapping = file.Map(file.Length);
        PageSource pages = new(meta, mapping, new VerifiedPages(), file.Path);
        MissingChecksums? missing = addsChecksums ? new() : null;
        FreePageScan.Load(pages, new PagePrefetch(file, meta.PageSize), visitor: null, missing);
        missing?.WriteInPlace(file, pages);
    }
}
