using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using Tenet.Bolt.Pages;
using Tenet.Foundation;
using Tenet.Foundation.Files;

namespace Tenet.Bolt.Files;

/// <summary>The pages of a committed state, checked as they are read (docs/spec/storage.md, 4.1).</summary>
/// <remarks>
/// A page can change while the file is open, because the system reads it from the disk again. So a checksum is verified at every read. Only the
/// branches on the way to one key are verified just once: a wrong branch can hide a record, but not change it.
/// </remarks>
internal sealed class PageSource(Meta meta, IFileMapping mapping, VerifiedPages? verified, string path)
{
    private readonly int _pageSize = meta.PageSize;
    private readonly ulong _highWater = meta.HighWater;

    public Meta Meta => meta;

    public string Path => path;

    /// <summary>The same pages, whose checksums are not verified.</summary>
    public PageSource WithoutChecksums() => new(meta, mapping, verified: null, path);

    /// <summary>The same pages. Each is verified whenever it is read.</summary>
    public PageSource VerifiedAnew() => new(meta, mapping, new VerifiedPages(), path);

    public long OffsetOf(ulong id) => (long)id * _pageSize;

    /// <summary>Gets a branch or leaf page with its continuation pages.</summary>
    public PageView Page(ulong id) => new(Raw(id), path, OffsetOf(id));

    /// <summary>Gets a branch or leaf page, and verifies it even if it is a branch that was verified before.</summary>
    public PageView VerifiedPage(ulong id)
    {
        ReadOnlySpan<byte> page = Unverified(id);
        if (verified is not null)
            PageChecksum.Verify(page, meta.HasAllChecksums, path, OffsetOf(id));
        return new PageView(page, path, OffsetOf(id));
    }

    /// <summary>Gets a branch or leaf page without verifying it. The caller has just done that, or copies nothing from it.</summary>
    public PageView PageAgain(ulong id) => new(Unverified(id), path, OffsetOf(id));

    public bool HasChecksum(ulong id) => PageChecksum.IsPresent(Unverified(id));

    /// <summary>Reports the place of a page in the file, and then that of its continuation pages, each before it is touched.</summary>
    public void Announce(ulong id, Action<long, int> beforeRead)
    {
        if (id < _highWater)
            beforeRead(OffsetOf(id), _pageSize);
        int rest = Unverified(id).Length - _pageSize;
        if (rest > 0)
            beforeRead(OffsetOf(id + 1), rest);
    }

    /// <summary>The number of pages that a page and its continuation pages take.</summary>
    public uint CountOf(ulong id) => (uint)(Unverified(id).Length / _pageSize);

    /// <summary>Gets any page except a meta page, with its continuation pages.</summary>
    public ReadOnlySpan<byte> Raw(ulong id)
    {
        ReadOnlySpan<byte> page = Unverified(id);
        bool isBranch = PageHeader.Read(page).Flags == PageFlags.Branch;
        if (verified is null || (isBranch && verified.Contains(id)))
            return page;
        PageChecksum.Verify(page, meta.HasAllChecksums, path, OffsetOf(id));
        if (isBranch)
            verified.Add(id);
        return page;
    }

    /// <summary>Gets bytes of the file as memory, for ranges within pages that were read before.</summary>
    public ReadOnlyMemory<byte> Memory(long offset, int length) => mapping.SliceMemory(offset, length);

    /// <summary>Gets unverified bytes of the file below the high water mark.</summary>
    public ReadOnlySpan<byte> Bytes(long offset, int length) => mapping.Slice(offset, length);

    public void ThrowIfOutside(ulong id)
    {
        if (id < 2 || id >= _highWater)
            ThrowOutside(id, 0);
    }

    /// <summary>Gets a page with its continuation pages, and checks only its number and its length.</summary>
    public ReadOnlySpan<byte> Unverified(ulong id)
    {
        ThrowIfOutside(id);
        ReadOnlySpan<byte> page = mapping.Slice(OffsetOf(id), _pageSize);
        ulong found = BinaryPrimitives.ReadUInt64LittleEndian(page);
        if (found != id)
            ThrowOther(id, found);
        uint overflow = BinaryPrimitives.ReadUInt32LittleEndian(page[12..]);
        if (overflow == 0)
            return page;
        if (overflow >= _highWater - id || (overflow + 1L) * _pageSize > int.MaxValue)
            ThrowOutside(id, overflow);
        return mapping.Slice(OffsetOf(id), (int)((overflow + 1) * _pageSize));
    }

    [DoesNotReturn]
    private void ThrowOutside(ulong id, uint overflow) => throw new CorruptionException(
        path,
        id < long.MaxValue / Meta.PageSizeMax ? OffsetOf(id) : 0,
        $"pages below {_highWater}",
        $"a reference to page {id} with {overflow} continuation pages");

    [DoesNotReturn]
    private void ThrowOther(ulong id, ulong found) => throw new CorruptionException(path, OffsetOf(id), $"page {id}", $"page {found}");
}
