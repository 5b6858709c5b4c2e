using Tenet.Foundation.Files;
using Tenet.Foundation.Guests;
using Tenet.Foundation.Logging;
using Tenet.Server.Messages;
using Tenet.State.Backends;
using Tenet.State.Mvcc;

namespace Tenet.Server.Apply;

/// <summary>Frees the memory of the member's key index for the index of a received database. Reads use a temporary file meanwhile.</summary>
internal sealed class IndexSpiller(LocalMember member, MemberEnvironment environment, Backend backend, MvccStore store)
{
    private int _filesMade;

    /// <summary>Spills the index if it is larger than <paramref name="keptBytesMax"/>. Any thread.</summary>
    /// <returns>What ends the spill when it is disposed; null if the index stays in memory, also because the disk cannot take it.</returns>
    public IDisposable? Spill(long keptBytesMax)
    {
        long bytes = store.IndexBytes;
        if (bytes <= keptBytesMax || member.Options.HasFilesInMemory)
            return null;
        try
        {
            IDisposable spill = store.SpillIndex(CreateFile(bytes), backend.TakesReplaced ?? (static file => file.Dispose()));
            member.Log.Info("moved the key index to a temporary file while that of a received database is built", new LogField("bytes", bytes));

            // Otherwise the heap grows before the collector looks at old objects. A guest forces no collection on its host.
            if (ProcessOwner.IsTenet)
                GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
            return spill;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            member.Log.Warn("failed to move the key index to a temporary file, so the member needs memory for two indexes", new LogField("error", failure));
            return null;
        }
    }

    /// <summary>The file loses its name at once. If a crash comes first, the next start deletes it with the leftovers of defragmentations.</summary>
    private IFile CreateFile(long bytes)
    {
        string path = $"{backend.Path}.tmp.index{Interlocked.Increment(ref _filesMade)}";
        var space = CopySpace.Beside(environment.Files, path);
        space.Reserve = CopySpace.WriteReserve + 2 * environment.WalSegmentBytes;
        if (space.Shortage(bytes) is { } shortage)
            throw new IOException($"the file {shortage}; delete other files, or enlarge the volume");
        IFile file = environment.Files.Open(path, FileOpenMode.Truncate, FileAccess.ReadWrite);
        try
        {
            environment.Files.DeleteFile(path);
            return file;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }
}
