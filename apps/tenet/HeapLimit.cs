using Tenet.Foundation.Guests;
using Tenet.Foundation.Logging;
using Tenet.Server;

namespace Tenet.App;

/// <summary>Keeps the heap within <c>--memory-limit</c> and the container's limit, which Kubernetes can change under a running pod. Only the owner of a process may do that.</summary>
internal sealed class HeapLimit(long flagBytes, ContainerMemory container, ILog log)
{
    private const string Setting = "GCHeapHardLimit";

    /// <summary>A heap that does not fit a lower limit is collected once in so many checks, because that pauses the member.</summary>
    private const int ChecksPerCollection = 12;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly Lock _checking = new();

    /// <summary>The runtime reserves the heap's address space once, by default five times its first limit. Half of that is left for fragmentation.</summary>
    private readonly long _heapBytesMax = Math.Max(RuntimeHeapBytes, (GC.GetConfigurationVariables().GetValueOrDefault("GCRegionRange") as long? ?? 0) / 2);

    private long? _containerBytes = container.ReadLimit();

    /// <summary>The checks since the limit has changed; null while the runtime has the present one.</summary>
    private int? _checks;

    private static long RuntimeHeapBytes => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    /// <summary>Applies the flag, and follows the container until the result is disposed. A limit in the runtime's own variables stays as it is.</summary>
    public static ITimer? Enforce(long flagBytes, ILog log)
    {
        LowerTo(flagBytes);
        bool isFixed = Environment.GetEnvironmentVariables().Keys.Cast<string>().Any(static name => name.Contains(Setting, StringComparison.Ordinal));
        if (isFixed || !ProcessOwner.IsTenet || ContainerMemory.Find() is not { } container)
            return null;
        ProcessOwner.HeapBytes = RuntimeHeapBytes;
        return Guard.Timer(TimeProvider.System, new HeapLimit(flagBytes, container, log).Check, Interval, Interval, log);
    }

    /// <summary>Limits the heap as the runtime does in a container of this size. A lower limit stays.</summary>
    private static void LowerTo(long bytes)
    {
        if (bytes > 0 && MemoryPlan.HeapOf(bytes) < RuntimeHeapBytes)
            Set(MemoryPlan.HeapOf(bytes));
    }

    /// <param name="heapBytes">0 lets the runtime decide, by the container or the machine.</param>
    /// <exception cref="InvalidOperationException">The heap is larger already.</exception>
    private static void Set(long heapBytes)
    {
        AppContext.SetData(Setting, (ulong)heapBytes);
        GC.RefreshMemoryLimit();
    }

    private void Check()
    {
        lock (_checking)
        {
            if (container.ReadLimit() is not { } bytes)
                return;
            if (bytes != _containerBytes)
                (_containerBytes, _checks) = (bytes, 0);

            // The first collection waits for the second check, so that the member has dropped its buffers by then.
            if (_checks is { } checks)
                _checks = TryFollow(bytes, mayCollect: checks % ChecksPerCollection == 1) ? null : checks + 1;
        }
    }

    /// <summary>The member must never plan with more than the runtime gives. So its plan shrinks first, and grows last.</summary>
    private bool TryFollow(long containerBytes, bool mayCollect)
    {
        long heap = MemoryPlan.HeapOf(containerBytes);
        ProcessOwner.HeapBytes = Math.Min(ProcessOwner.HeapBytes, heap);

        // A hard limit just above what is in use would end the member at its next allocation.
        bool IsTight() => heap < RuntimeHeapBytes && GC.GetGCMemoryInfo().TotalCommittedBytes > heap / 8 * 7;
        if (mayCollect && IsTight())
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive);
        if (IsTight() || !TryRefresh())
        {
            if (mayCollect)
                log.Warn("the member holds more than fits the container's new memory limit; raise it. 'tenetctl usage' shows what the data takes, and 'tenetctl top' what clients hold", new LogField("limit-bytes", containerBytes));
            return false;
        }

        ProcessOwner.HeapBytes = RuntimeHeapBytes;
        log.Info("the container's memory limit has changed", new LogField("heap-bytes", ProcessOwner.HeapBytes));
        return true;
    }

    private bool TryRefresh()
    {
        try
        {
            Set(0);
            LowerTo(flagBytes);
            if (RuntimeHeapBytes > _heapBytesMax)
            {
                Set(_heapBytesMax);
                log.Warn("the member can use only a part of its new memory limit; restart it to use all", new LogField("heap-bytes", _heapBytesMax));
            }

            return true;
        }
        catch (InvalidOperationException)
        {
            return false;
        }
    }
}
