using Tenet.Foundation.Binary;
using Tenet.Foundation.Guests;

namespace Tenet.HostProgram;

/// <summary>Allocates as one of Tenet's own programs does under a flood of megabyte writes, while 78% of the heap is in use.</summary>
internal static class LargeGarbage
{
    private const int ValueBytes = 1_000_000;
    private const int Values = 500;

    /// <returns>How often the runtime has refused an object.</returns>
    public static int CountRefusals()
    {
        ProcessOwner.IsTenet = true;
        long keptBytes = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 100 * 78 - GC.GetTotalMemory(forceFullCollection: true);
        byte[][] large = new byte[keptBytes / ValueBytes][];
        byte[][] small = new byte[200][];
        int values = 0;
        int refusals = 0;
        Thread[] threads = [Repeat(AddLarge), Repeat(AddLarge), Repeat(AddLarge), Repeat(AddSmall), Repeat(AddSmall)];
        Array.ForEach(threads, static thread => thread.Start());
        Array.ForEach(threads, static thread => thread.Join());
        return refusals;

        void AddLarge()
        {
            int place = Interlocked.Increment(ref values) % large.Length;
            for (int length = ValueBytes / 8; length <= ValueBytes; length *= 2)
                large[place] = LargeArrays.Allocate(length);
        }

        void AddSmall()
        {
            for (int i = 0; i < small.Length; i++)
                small[i] = new byte[i % 100 == 0 ? 65_536 : 500];
        }

        Thread Repeat(Action allocate) => new(() =>
        {
            while (Volatile.Read(ref values) < Values)
            {
                try
                {
                    allocate();
                    Thread.Sleep(1);
                }
                catch (OutOfMemoryException)
                {
                    Interlocked.Increment(ref refusals);
                }
            }
        });
    }
}
