using System.Runtime.CompilerServices;
using Tenet.Foundation.Guests;

namespace Tenet.Foundation.Binary;

/// <summary>Allocates arrays that can be as large as a user's value, where an <see cref="OutOfMemoryException"/> would end the member.</summary>
/// <remarks>
/// Under a heap limit, the runtime can refuse an array on the large object heap while half of the heap is free. Its last collection leaves the free
/// regions committed, they count against the limit, and the allocator neither uses nor releases them. An aggressive collection releases them.
/// A guest forces no collection on its host, and only tries again: the runtime collects by itself before each refusal.
/// </remarks>
internal static class LargeArrays
{
    /// <summary>Other threads can take the memory that a collection has released, so one more attempt is not always enough.</summary>
    private const int AttemptsMax = 8;

    /// <summary>From this size, the runtime puts an array on the large object heap.</summary>
    private const int LargeBytes = 85_000;

    /// <summary>Small enough that the runtime would soon stop all threads for a collection anyway.</summary>
    private const long ReserveBytesMax = 16 << 20;

    private static readonly Lock s_checking = new();

    /// <summary>The heap is measured again when the process has allocated so many bytes.</summary>
    private static long s_nextCheck;

    /// <summary>Allocates an array of zeros.</summary>
    public static byte[] Allocate(int length)
    {
        KeepReserveBeside(length);
        return Create(length, static length => new byte[length]);
    }

    /// <summary>Allocates an array that may hold old bytes. The caller must write each byte before anybody reads it.</summary>
    public static byte[] AllocateDirty(int length)
    {
        KeepReserveBeside(length);
        return Create(length, static length => GC.AllocateUninitializedArray<byte>(length));
    }

    /// <summary>Copies bytes into an array of their own.</summary>
    public static byte[] Copy(ReadOnlySpan<byte> bytes)
    {
        byte[] copy = AllocateDirty(bytes.Length);
        bytes.CopyTo(copy);
        return copy;
    }

    /// <summary>Replaces an array with a longer one that starts with the same items.</summary>
    public static void Grow<T>(ref T[] items, int length)
    {
        KeepReserveBeside((long)length * Unsafe.SizeOf<T>());
        T[] longer = Create(length, static length => new T[length]);
        items.CopyTo(longer, 0);
        items = longer;
    }

    /// <summary>Calls a function that allocates large arrays itself. It may be called again, so it must have no other effect.</summary>
    /// <exception cref="OutOfMemoryException">The heap really is full.</exception>
    public static TResult Create<TState, TResult>(TState state, Func<TState, TResult> create)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                return create(state);
            }
            catch (OutOfMemoryException) when (attempt < AttemptsMax)
            {
                if (ProcessOwner.IsTenet)
                    Collect();
            }
        }
    }

    /// <summary>
    /// Collects before large garbage takes the end of the heap. The runtime can then refuse a small object too, which nobody asks for a second time.
    /// </summary>
    private static void KeepReserveBeside(long length)
    {
        if (length < LargeBytes || !ProcessOwner.IsTenet)
            return;
        lock (s_checking)
        {
            long allocated = GC.GetTotalAllocatedBytes() + length;
            if (allocated < s_nextCheck)
                return;
            GCMemoryInfo heap = GC.GetGCMemoryInfo();
            long limit = heap.TotalAvailableMemoryBytes;
            long reserve = Math.Min(limit / 8, ReserveBytesMax);

            // The holes between live objects count against the limit too.
            long spare = limit - reserve - heap.FragmentedBytes - GC.GetTotalMemory(forceFullCollection: false) - length;
            if (spare < 0)
                Collect();

            // A heap that stays full must not be collected for each array.
            s_nextCheck = allocated + (spare < 0 ? reserve : Math.Min(spare, reserve));
        }
    }

    private static void Collect() => GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
}
