using System.Buffers;
using System.Buffers.Binary;
using Tenet.Bolt.Files;
using Tenet.Bolt.Pages;
using Tenet.Foundation.Checksums;
using Tenet.Foundation.Files;

namespace Tenet.Bolt.Space;

/// <summary>
/// A stored bitmap of the pages that no tree of one state uses, and a note of the file's owner (docs/spec/checkpoint.md). With it, a file opens without
/// a walk over its trees. A commit writes only the chunks of the bitmap that have changed.
/// </summary>
/// <remarks>
/// No tree reaches the chunks, so they are free pages to bbolt. Their directory is in the unused end of the meta page, which every other writer fills
/// with zeros. So a map exists only for a state that was committed together with it.
/// </remarks>
internal sealed class PageMap
{
    public const int NoteBytes = 16;

    // The directory: checksum, version, pages of a chunk, number of chunks, note; then page and checksum of each chunk.
    private const int VersionAt = 4;
    private const int ChunkPagesAt = 8;
    private const int CountAt = 12;
    private const int NoteAt = 16;
    private const int ChunksAt = NoteAt + NoteBytes;
    private const int EntryBytes = 12;
    private const uint Version = 1;

    private readonly uint _chunkPages;
    private readonly Chunk[] _chunks;

    private PageMap(byte[] note, uint chunkPages, Chunk[] chunks) => (Note, _chunkPages, _chunks) = (note, chunkPages, chunks);

    public byte[] Note { get; }

    /// <summary>The pages that hold the map. The bitmap counts them as unused.</summary>
    public IEnumerable<ulong> OwnPages => _chunks.SelectMany(chunk => Enumerable.Range(0, (int)_chunkPages).Select(i => chunk.Page + (ulong)i));

    /// <summary>Reads the map of a state; null if it has none, or a damaged one.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public static PageMap? Read(IFile file, in Meta meta)
    {
        byte[] page = new byte[meta.PageSize];
        file.Read(page, (long)(meta.TxId % 2) * meta.PageSize);
        ReadOnlySpan<byte> directory = page.AsSpan(Meta.Bytes);
        if (NoteIn(page, meta) is not { } note)
            return null;
        uint chunkPages = Number(directory, ChunkPagesAt);
        uint count = Number(directory, CountAt);
        if (count > ChunksMax(meta.PageSize) || chunkPages == 0 || chunkPages > ChunkPagesFor(meta.HighWater, meta.PageSize))
            return null;

        var chunks = new Chunk[count];
        for (int i = 0; i < chunks.Length; i++)
        {
            if (ReadChunk(file, meta, chunkPages, directory[(ChunksAt + i * EntryBytes)..]) is not { } chunk)
                return null;
            chunks[i] = chunk;
        }

        return new PageMap(note, chunkPages, chunks);
    }

    /// <summary>Reads the note in the meta page of a state; null if it has none, or a damaged one.</summary>
    public static byte[]? NoteIn(byte[] page, in Meta meta)
    {
        ReadOnlySpan<byte> directory = page.AsSpan(Meta.Bytes);
        bool isOfState = Meta.TryRead(page, out Meta found, out _) && found == meta;
        return isOfState && Number(directory, VersionAt) == Version && Number(directory, 0) == ChecksumOf(page) ? directory.Slice(NoteAt, NoteBytes).ToArray() : null;
    }

    /// <summary>Makes the map of a commit, and assigns pages to its new chunks. The trees must not allocate or free anything afterwards.</summary>
    public static PageMap Next(PageMap? before, byte[] note, PageLedger ledger, DirtyPages pages)
    {
        uint chunkPages = ChunkPagesFor(pages.HighWater, pages.PageSize);
        int chunkBytes = BitmapBytes(chunkPages, pages.PageSize);
        var chunks = new Chunk[ChunksFor(pages.HighWater, chunkBytes)];
        byte[] rented = ArrayPool<byte>.Shared.Rent(chunks.Length * chunkBytes);
        Span<byte> unused = rented.AsSpan(0, chunks.Length * chunkBytes);

        // Every page that a chunk may get is marked already, so placing the chunks does not change them.
        ledger.MarkUnused(unused, pages.HighWater);
        foreach (ulong page in before?.OwnPages ?? [])
            FreePages.Mark(unused, page, 1);
        for (int i = 0; i < chunks.Length; i++)
        {
            ReadOnlySpan<byte> bits = unused.Slice(i * chunkBytes, chunkBytes);
            Chunk? old = before?._chunks.ElementAtOrDefault(i);
            chunks[i] = old is not null && bits.SequenceEqual(old.Bits) ? old : Place(bits.ToArray(), chunkPages, pages);
        }

        ArrayPool<byte>.Shared.Return(rented);
        return new PageMap(note, chunkPages, chunks);
    }

    /// <summary>Frees the chunks that the next state does not keep.</summary>
    public void Free(PageLedger ledger, PageMap? next)
    {
        for (int i = 0; i < _chunks.Length; i++)
        {
            if (_chunks[i].Page != next?._chunks.ElementAtOrDefault(i)?.Page)
                ledger.Free(_chunks[i].Page, _chunkPages);
        }
    }

    /// <summary>The pages that the next commit may overwrite.</summary>
    public FreePages ToFreePages(ulong highWater)
    {
        HashSet<ulong> own = [.. OwnPages];
        FreePages free = new();
        ulong page = 0;
        foreach (Chunk chunk in _chunks)
        {
            for (int bit = 0; bit < chunk.Bits.Length * 8 && page < highWater; bit++, page++)
            {
                if ((chunk.Bits[bit / 8] & (1 << (bit % 8))) != 0 && !own.Contains(page))
                    free.Add(page, 1);
            }
        }

        return free;
    }

    /// <summary>Adds the directory to a finished meta page.</summary>
    public void WriteDirectory(Span<byte> page)
    {
        Span<byte> directory = page[Meta.Bytes..];
        BinaryPrimitives.WriteUInt32LittleEndian(directory[VersionAt..], Version);
        BinaryPrimitives.WriteUInt32LittleEndian(directory[ChunkPagesAt..], _chunkPages);
        BinaryPrimitives.WriteInt32LittleEndian(directory[CountAt..], _chunks.Length);
        Note.CopyTo(directory.Slice(NoteAt, NoteBytes));
        for (int i = 0; i < _chunks.Length; i++)
        {
            Span<byte> entry = directory[(ChunksAt + i * EntryBytes)..];
            BinaryPrimitives.WriteUInt64LittleEndian(entry, _chunks[i].Page);
            BinaryPrimitives.WriteUInt32LittleEndian(entry[sizeof(ulong)..], _chunks[i].Checksum);
        }

        BinaryPrimitives.WriteUInt32LittleEndian(directory, ChecksumOf(page));
    }

    private static Chunk Place(byte[] bits, uint chunkPages, DirtyPages pages) => new(pages.AddBytes(bits, chunkPages), Crc32C.Compute(bits), bits);

    private static Chunk? ReadChunk(IFile file, in Meta meta, uint chunkPages, ReadOnlySpan<byte> entry)
    {
        ulong page = BinaryPrimitives.ReadUInt64LittleEndian(entry);
        if (page < 2 || page > meta.HighWater - chunkPages)
            return null;
        byte[] bits = new byte[BitmapBytes(chunkPages, meta.PageSize)];
        file.Read(bits, (long)page * meta.PageSize + PageHeader.Bytes);
        uint checksum = Number(entry, sizeof(ulong));
        return checksum == Crc32C.Compute(bits) ? new Chunk(page, checksum, bits) : null;
    }

    /// <summary>Chunks grow when the directory is full: with pages of 4 KiB, first at 41 GiB.</summary>
    private static uint ChunkPagesFor(ulong highWater, int pageSize)
    {
        uint pages = 1;
        while (ChunksFor(highWater, BitmapBytes(pages, pageSize)) > ChunksMax(pageSize))
            pages *= 2;
        return pages;
    }

    private static long ChunksFor(ulong highWater, int chunkBytes) => (long)highWater / (8L * chunkBytes) + 1;

    private static int ChunksMax(int pageSize) => (pageSize - Meta.Bytes - ChunksAt) / EntryBytes;

    private static int BitmapBytes(uint chunkPages, int pageSize) => (int)chunkPages * pageSize - PageHeader.Bytes - PageChecksum.Bytes;

    /// <summary>It covers the meta too, so a tool that edits only the meta makes the map invalid.</summary>
    private static uint ChecksumOf(ReadOnlySpan<byte> page) => Crc32C.Update(Crc32C.Compute(page[..Meta.Bytes]), page[(Meta.Bytes + VersionAt)..]);

    private static uint Number(ReadOnlySpan<byte> bytes, int at) => BinaryPrimitives.ReadUInt32LittleEndian(bytes[at..]);

    private sealed record Chunk(ulong Page, uint Checksum, byte[] Bits);
}
