using System.Runtime.CompilerServices;

namespace Tenet.State.Mvcc.Index;

/// <summary>
/// The storage of a list, in one reference: an array while it is short, and pages after that. The history of one key can take most of the heap, so it
/// must grow and shrink without a second copy. The owner keeps the count.
/// </summary>
internal struct PagedArray<T>
    where T : unmanaged
{
    private const int PageLength = 2048;

    private object? _items;

    public readonly long HeapBytes => _items switch
    {
        T[] items => BytesOf(items.Length),
        List<T[]> pages => pages.Count * (BytesOf(PageLength) + 2 * IntPtr.Size),
        _ => 0,
    };

    private readonly int Capacity => _items is List<T[]> pages ? pages.Count * PageLength : ((T[]?)_items)?.Length ?? 0;

    public readonly ref T this[int index] => ref _items is T[] items ? ref items[index] : ref ((List<T[]>)_items!)[index / PageLength][index % PageLength];

    public static PagedArray<T> ReadFrom(ref SpillReader reader)
    {
        int count = reader.Read<int>();
        if (count == 0)
            return new() { _items = reader.ReadArray<T>() };
        List<T[]> pages = new(count);
        while (pages.Count < count)
            pages.Add(reader.ReadArray<T>());
        return new() { _items = pages };
    }

    public readonly void WriteTo(SpillWriter writer)
    {
        var pages = _items as List<T[]>;
        writer.Write(pages?.Count ?? 0);
        if (pages is null)
            writer.WriteArray((T[]?)_items ?? []);
        else
            pages.ForEach(writer.WriteArray);
    }

    /// <summary>Stores an item after the first <paramref name="count"/>.</summary>
    public void Append(int count, in T item)
    {
        if (count == Capacity)
            Grow(count);
        this[count] = item;
    }

    /// <summary>Keeps <paramref name="count"/> items from <paramref name="start"/> on, as the first ones.</summary>
    public void Keep(int start, int count)
    {
        PagedArray<T> old = this;
        if (count <= PageLength)
            _items = count == 0 ? null : new T[count];
        for (int i = 0; i < count; i++)
            this[i] = old[start + i];
        int used = (count + PageLength - 1) / PageLength;
        if (_items is List<T[]> pages)
            pages.RemoveRange(used, pages.Count - used);
    }

    private static long BytesOf(int length) => LeafBuffer.HeapBytes((long)length * Unsafe.SizeOf<T>());

    private void Grow(int count)
    {
        if (count < PageLength)
        {
            var items = (T[]?)_items;
            Array.Resize(ref items, Math.Min(2 * count + 1, PageLength));
            _items = items;
            return;
        }

        List<T[]> pages = _items as List<T[]> ?? [(T[])_items!];
        pages.Add(new T[PageLength]);
        _items = pages;
    }
}
