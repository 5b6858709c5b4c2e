using Tenet.Foundation.Files;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <content>Makes space for a second index.</content>
public sealed partial class MvccStore
{
    private int _spills;

    /// <summary>True while the index is in a file. A compaction would take much of it back into memory, so its owner lets it wait.</summary>
    internal bool IsIndexSpilled => Volatile.Read(ref _spills) > 0;

    /// <summary>Moves the index to a file. Reads and writes go on. Any thread.</summary>
    /// <param name="file">An empty file.</param>
    /// <param name="close">Gets the file when nothing needs it any more, on any thread.</param>
    /// <returns>What takes the index back when it is disposed, unless a leader's snapshot has replaced the index.</returns>
    /// <exception cref="IOException">The file cannot be written. The index is in memory again.</exception>
    internal IDisposable SpillIndex(IFile file, Action<IFile> close)
    {
        IndexSpill spill = new(Volatile.Read(ref _index), _indexLock, file);
        SpillScope scope = new(this, spill, () => close(file));
        Interlocked.Increment(ref _spills);
        try
        {
            spill.MoveOut();
            return scope;
        }
        catch
        {
            scope.Dispose();
            throw;
        }
    }

    private sealed class SpillScope(MvccStore store, IndexSpill spill, Action close) : IDisposable
    {
        public void Dispose()
        {
            Interlocked.Decrement(ref store._spills);
            if (Volatile.Read(ref store._index) != spill.Index)
            {
                // The member's own reads keep the index with which they began.
                store._pins.AfterOwnReads(close);
                return;
            }

            spill.MoveBack();
            close();
        }
    }
}
