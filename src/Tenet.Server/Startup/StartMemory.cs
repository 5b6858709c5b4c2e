using Tenet.Foundation.Files;
using Tenet.State.Apply;
using Tenet.State.Backends;

namespace Tenet.Server.Startup;

/// <summary>Names the memory limit that a start needs, if it has run out of memory.</summary>
internal sealed class StartMemory(MemberOptions options, IFileSystem files)
{
    /// <summary>A start reads the entries since the last Raft snapshot into memory. If that fails, the most that a member leaves is assumed.</summary>
    private long _logBytes = options.SnapshotCatchUpBytes;

    public RecoveredMember Note(RecoveredMember recovered)
    {
        _logBytes = recovered.Entries.Sum(static entry => (long)entry.Data.Length);
        return recovered;
    }

    /// <exception cref="MemberStartException">The data needs a larger limit.</exception>
    public async Task<T> GuardAsync<T>(Task<T> start)
    {
        try
        {
            return await start;
        }
        catch (Exception failure) when (failure.GetBaseException() is OutOfMemoryException)
        {
            // Otherwise something else in the process holds the memory.
            if (NeededLimit() is not { } limit || MemoryPlan.HeapOf(limit) <= MemoryPlan.ProcessHeapBytes)
                throw;
            throw new MemberStartException(
                $"the data of this member does not fit into its memory limit; start it with --memory-limit={limit >> 20}MiB, or with that key in its configuration file. "
                + "Give a container at least as much. No data is lost");
        }
    }

    private long? NeededLimit()
    {
        try
        {
            using Backend backend = Backend.Open(files, options.BackendPath, new BackendOptions { ReadOnly = true, LockTimeout = TimeSpan.Zero });
            return MemoryPlan.LimitFor(MemoryEstimate.Of(backend) / 4 * 5 + _logBytes);
        }
        catch (IOException)
        {
            return null;
        }
    }
}
