using System.Runtime.CompilerServices;
using Tenet.Foundation.Binary;
using Tenet.State.Backends;

namespace Tenet.State.Mvcc.Index;

/// <summary>
/// The keys of a leaf in order, in one array. Each is stored as two varints and a suffix: the length of the longest prefix that it shares with the
/// key before it, and the length of the rest. A search reads them from the front, and passes most keys by their first number alone.
/// </summary>
internal struct LeafKeys(byte[] bytes, int end)
{
    private byte[] _bytes = bytes;
    private int _end = end;

    public readonly long HeapBytes => LeafBuffer.HeapBytes(_bytes.Length);

    /// <summary>The bytes in use.</summary>
    public readonly int Length => _end;

    public static LeafKeys ReadFrom(ref SpillReader reader) => new(reader.ReadArray<byte>(), reader.Read<int>());

    public readonly void WriteTo(SpillWriter writer)
    {
        writer.WriteArray(_bytes);
        writer.Write(_end);
    }

    /// <summary>Finds the first key that is not smaller.</summary>
    public readonly KeyPlace Find(ReadOnlySpan<byte> key)
    {
        byte[] bytes = _bytes;
        int matched = 0;
        int index = 0;
        for (int offset = 0, end = _end; offset < end; index++)
        {
            Stored stored = Read(bytes, offset);
            if (stored.Shared < matched)
                return new KeyPlace(index, offset, matched, stored.Shared, Found: false);

            // A key that shares more with the one before it is smaller than the wanted key, as that one is.
            if (stored.Shared == matched && !BeginsSmaller(bytes, stored, key))
            {
                ReadOnlySpan<byte> suffix = bytes.AsSpan(stored.Start, stored.Length);
                int more = suffix.CommonPrefixLength(key[matched..]);
                int common = matched + more;
                if (common == key.Length || (more < suffix.Length && suffix[more] > key[common]))
                    return new KeyPlace(index, offset, matched, common, Found: more == suffix.Length);
                matched = common;
            }

            offset = stored.End;
        }

        return new KeyPlace(index, _end, matched, 0, Found: false);
    }

    /// <summary>Reads the key at an offset into a buffer that holds the key before it, and moves the offset to the next one.</summary>
    /// <returns>The key's length.</returns>
    public readonly int ReadNext(ref int offset, ref byte[] key)
    {
        ReadOnlySpan<byte> suffix = ReadSuffix(ref offset, out int shared);
        int length = shared + suffix.Length;
        if (key.Length < length)
            LargeArrays.Grow(ref key, LeafBuffer.WithSpare(length));
        suffix.CopyTo(key.AsSpan(shared));
        return length;
    }

    /// <summary>Reads the key at an offset as it is stored, and moves the offset to the next one.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public readonly ReadOnlySpan<byte> ReadSuffix(scoped ref int offset, out int shared)
    {
        Stored stored = Read(_bytes, offset);
        (offset, shared) = (stored.End, stored.Shared);
        return _bytes.AsSpan(stored.Start, stored.Length);
    }

    /// <summary>Adds a larger key as it is stored.</summary>
    public void AppendSuffix(int shared, ReadOnlySpan<byte> suffix)
    {
        int needed = checked(_end + 2 * Varint.BytesMax + suffix.Length);
        if (needed > _bytes.Length)
            LargeArrays.Grow(ref _bytes, LeafBuffer.WithSpare(needed));
        VarintWriter writer = new(_bytes.AsSpan(_end));
        writer.Write(shared);
        writer.Write(suffix.Length);
        writer.Write(suffix);
        _end += writer.Length;
    }

    /// <summary>Takes away all keys, and returns them without free space. The array stays for other keys.</summary>
    public LeafKeys TakeAll()
    {
        LeafKeys all = this;
        all.Trim(withSpare: false);
        _end = 0;
        return all;
    }

    public void Insert(in KeyPlace place, ReadOnlySpan<byte> key)
    {
        ReadOnlySpan<byte> suffix = key[place.SharedBefore..];
        int size = HeaderSize(place.SharedBefore, suffix.Length) + suffix.Length;
        Span<byte> space;
        if (place.Offset == _end)
        {
            space = Splice(_end, 0, size);
        }
        else
        {
            // The next key may share more with the new one.
            Stored next = Read(_bytes, place.Offset);
            int cut = place.SharedAfter - next.Shared;
            space = Splice(place.Offset, next.Start + cut - place.Offset, size + HeaderSize(place.SharedAfter, next.Length - cut));
            WriteHeader(space[size..], place.SharedAfter, next.Length - cut);
        }

        suffix.CopyTo(WriteHeader(space, place.SharedBefore, suffix.Length));
    }

    /// <summary>Removes keys from an index on, and returns their length.</summary>
    public long Remove(int index, int count, ReadOnlySpan<byte> lastKey)
    {
        int start = 0;
        for (int i = 0; i < index; i++)
            start = Read(_bytes, start).End;
        (int end, int shared, long keyBytes) = (start, int.MaxValue, 0);
        for (int i = 0; i < count; i++)
        {
            Stored gone = Read(_bytes, end);
            shared = Math.Min(shared, gone.Shared);
            keyBytes += gone.Shared + gone.Length;
            end = gone.End;
        }

        if (end == _end)
        {
            Splice(start, end - start, 0);
            return keyBytes;
        }

        // The next key takes over the bytes that it shares only with removed ones.
        Stored next = Read(_bytes, end);
        shared = Math.Min(shared, next.Shared);
        ReadOnlySpan<byte> taken = lastKey[shared..next.Shared];
        int length = taken.Length + next.Length;
        Span<byte> space = Splice(start, next.Start - start, HeaderSize(shared, length) + taken.Length);
        taken.CopyTo(WriteHeader(space, shared, length));
        return keyBytes;
    }

    /// <summary>Takes away the keys from one of them on, and returns them.</summary>
    public LeafKeys SplitAt(in KeyPlace place, ReadOnlySpan<byte> key)
    {
        ReadOnlySpan<byte> rest = _bytes.AsSpan(Read(_bytes, place.Offset).End.._end);
        LeafKeys right = new(LeafBuffer.Allocate(LeafBuffer.WithSpare(key.Length + rest.Length)), 0);
        right.Append(key, rest);
        _end = place.Offset;
        Trim(withSpare: true);
        return right;
    }

    /// <summary>Adds larger keys, at least one.</summary>
    public void Append(in LeafKeys right)
    {
        Stored first = Read(right._bytes, 0);
        Append(right._bytes.AsSpan(first.Start, first.Length), right._bytes.AsSpan(first.End..right._end));
    }

    public void Trim(bool withSpare) => _bytes = LeafBuffer.Copy(_bytes.AsSpan(0, _end), withSpare);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool BeginsSmaller(byte[] bytes, Stored stored, ReadOnlySpan<byte> key) =>
        stored.Length > 0 && stored.Shared < key.Length && bytes[stored.Start] < key[stored.Shared];

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Stored Read(byte[] bytes, int offset)
    {
        int shared = bytes[offset];
        int length = bytes[offset + 1];
        int start = offset + 2;
        if ((shared | length) > sbyte.MaxValue)
            (shared, start, length) = ReadLong(bytes, offset);
        return new Stored(shared, start, length);
    }

    private static (int Shared, int Start, int Length) ReadLong(byte[] bytes, int offset)
    {
        _ = Varint.TryRead(bytes, ref offset, out ulong shared);
        _ = Varint.TryRead(bytes, ref offset, out ulong length);
        return ((int)shared, offset, (int)length);
    }

    private static int HeaderSize(int shared, int length) => Varint.SizeOf((ulong)shared) + Varint.SizeOf((ulong)length);

    /// <returns>The space after it.</returns>
    private static Span<byte> WriteHeader(Span<byte> space, int shared, int length)
    {
        space = space[Varint.Write(space, (ulong)shared)..];
        return space[Varint.Write(space, (ulong)length)..];
    }

    private void Append(ReadOnlySpan<byte> first, ReadOnlySpan<byte> storedAfterIt)
    {
        Insert(Find(first), first);
        storedAfterIt.CopyTo(Splice(_end, 0, storedAfterIt.Length));
    }

    private Span<byte> Splice(int offset, int removed, int added)
    {
        Span<byte> space = LeafBuffer.Splice(ref _bytes, _end, offset, removed, added);
        _end += added - removed;
        return space;
    }

    private readonly record struct Stored(int Shared, int Start, int Length)
    {
        public int End => Start + Length;
    }
}

/// <summary>Where a key is in a leaf, or would be.</summary>
/// <param name="Index">The number of smaller keys.</param>
/// <param name="Offset">The number of bytes that store them.</param>
/// <param name="SharedBefore">The length of the prefix that it shares with the last of them.</param>
/// <param name="SharedAfter">The same for the key at this place.</param>
/// <param name="Found">True if it is that key.</param>
internal readonly record struct KeyPlace(int Index, int Offset, int SharedBefore, int SharedAfter, bool Found);
