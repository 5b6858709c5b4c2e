using Tenet.Bolt.Pages;

namespace Tenet.Bolt.Inspection;

/// <summary>A page of the file with its continuation pages.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class BoltPage
{
    private readonly PageHeader _header;
    private readonly string _path;
    private readonly long _offset;

    internal BoltPage(byte[] bytes, string path, long offset)
    {
        Bytes = bytes;
        _path = path;
        _offset = offset;
        _header = PageHeader.Read(bytes);
    }

    /// <summary>The page ID in the header.</summary>
    public ulong Id => _header.Id;

    /// <summary><c>branch</c>, <c>leaf</c>, <c>meta</c> or <c>freelist</c>; the flags for any other page.</summary>
    public string Type => PageFlags.NameOf(_header.Flags);

    /// <summary>The number of elements in the header.</summary>
    public int Count => _header.Flags == PageFlags.Meta ? 0 : _header.Count;

    /// <summary>The number of continuation pages.</summary>
    public uint Overflow => _header.Overflow;

    /// <summary>All bytes.</summary>
    public ReadOnlyMemory<byte> Bytes { get; }

    /// <summary>Gets an element of a leaf or branch page.</summary>
    /// <exception cref="Foundation.CorruptionException">The element points outside the page, or the page has another type.</exception>
    public BoltPageItem Item(int index)
    {
        PageView view = new(Bytes.Span, _path, _offset);
        ReadOnlySpan<byte> key = view.Key(index);
        int start = view.KeyStart(index);
        ReadOnlyMemory<byte> keyBytes = Bytes.Slice(start, key.Length);
        return view.IsLeaf
            ? new BoltPageItem(keyBytes, Bytes[view.ValueRange(index)], (view.Flags(index) & PageFlags.BucketElement) != 0, 0)
            : new BoltPageItem(keyBytes, default, false, view.Child(index));
    }

    /// <summary>Gets the page IDs of a freelist page without checking their values.</summary>
    /// <exception cref="Foundation.CorruptionException">The page has another type, or the IDs do not fit on it.</exception>
    public IReadOnlyList<ulong> FreeIds() => FreelistPage.Read(Bytes.Span, _path, _offset);

    /// <summary>Reads the root page and sequence of a nested bucket from the value of an item.</summary>
    /// <param name="item">An item of this page that is a bucket.</param>
    /// <exception cref="Foundation.CorruptionException">The value is too short.</exception>
    public (ulong Root, ulong Sequence) BucketOf(in BoltPageItem item)
    {
        BucketHeader header = BucketHeader.Read(item.Value.Span, _path, _offset);
        return (header.Root, header.Sequence);
    }
}
