using Tenet.Foundation.Text;

namespace Tenet.Client.Past.Changes;

/// <summary>The memory that all lists of one request may take together, in a host that must not use temporary files. Not thread-safe.</summary>
internal sealed class MemoryAllowance(long bytesMax)
{
    /// <summary>What the objects around a key take.</summary>
    private const int OverheadBytes = 128;

    private long _taken;

    /// <exception cref="UndoException">It is used up.</exception>
    public void Take(int bytes)
    {
        _taken += bytes + OverheadBytes;
        if (_taken > bytesMax)
            throw new UndoException($"these keys take more than {ByteCounts.Format(bytesMax)}, which is the limit here. Select fewer, or use tenetctl");
    }
}
