using Tenet.Bolt.Files;
using Tenet.Bolt.Space;

namespace Tenet.Bolt;

/// <summary>
/// Reads the snapshot image of a state from its beginning to its end. All pages in use are verified first, and each again when its last byte has been
/// copied: a transfer can take minutes, and the system may read a page from the disk again meanwhile.
/// </summary>
internal sealed class VerifiedImage
{
    private readonly PageSource _pages;
    private readonly FreePages _used;
    private long _position;
    private ulong _next = 2;

    /// <exception cref="Foundation.CorruptionException">A page is damaged, or cannot be read.</exception>
    public VerifiedImage(PageSource pages, PagePrefetch prefetch)
    {
        _pages = pages.VerifiedAnew();
        MissingChecksums missing = new();
        _used = new TreeWalk(_pages, prefetch, visitor: null, missing).Run();
        FreePageScan.Rest(_pages, _used);
        LacksChecksums = missing.HasSeenAny;
    }

    /// <summary>True if a page in use has no checksum.</summary>
    public bool LacksChecksums { get; }

    /// <summary>Copies the next bytes.</summary>
    /// <returns>Bytes copied; 0 after the last.</returns>
    /// <exception cref="Foundation.CorruptionException">A page is damaged. What was read before must not be used.</exception>
    public int Read(Span<byte> buffer)
    {
        int copied = SnapshotImage.Read(_pages, _position, buffer);
        _position += copied;
        while (_pages.OffsetOf(_next) < _position)
        {
            bool isUsed = _used.Contains(_next);
            ulong end = _next + (isUsed ? _pages.CountOf(_next) : 1);
            if (_pages.OffsetOf(end) > _position)
                break;
            if (isUsed)
                _pages.Raw(_next);
            _next = end;
        }

        return copied;
    }
}
