namespace Tenet.App;

/// <summary>Applies <c>--memory-limit</c> to the whole process, which only its owner may do.</summary>
internal static class HeapLimit
{
    /// <summary>Limits the heap as the runtime does in a container of this size: to three quarters. A lower limit stays.</summary>
    public static void Enforce(long bytes)
    {
        long heap = bytes / 4 * 3;
        if (bytes == 0 || heap >= GC.GetGCMemoryInfo().TotalAvailableMemoryBytes)
            return;
        AppContext.SetData("GCHeapHardLimit", (ulong)heap);
        GC.RefreshMemoryLimit();
    }
}
