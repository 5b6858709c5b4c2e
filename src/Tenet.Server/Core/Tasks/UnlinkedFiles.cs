using Tenet.Foundation.Files;
using Tenet.Server.Threads;

namespace Tenet.Server.Tasks;

/// <summary>
/// Files that were deleted while they were open: replaced databases, old segments of the log. Closing a large one frees all its space at once and
/// blocks every sync on the disk, so each is first truncated in steps. One that has another name or another reader is only closed.
/// </summary>
/// <remarks>
/// Files are added only after their deletion is durable, so that no truncated file reappears after a power failure. Any thread may add
/// a file; one loop calls <see cref="Step"/>, and <see cref="Close"/> is called after its last turn.
/// </remarks>
internal sealed class UnlinkedFiles(WakeSignal signal)
{
    /// <summary>The number of bytes that are freed at once. Syncs of the log wait for that.</summary>
    private const long StepBytes = 4 << 20;

    private readonly Lock _lock = new();
    private readonly Queue<IFile> _files = [];
    private bool _isClosed;

    public bool IsEmpty => Count == 0;

    public int Count
    {
        get
        {
            lock (_lock)
                return _files.Count;
        }
    }

    /// <summary>Adds a file.</summary>
    public void Add(IFile file)
    {
        bool isLate;
        lock (_lock)
        {
            isLate = _isClosed;
            if (!isLate)
                _files.Enqueue(file);
        }

        if (isLate)
            file.Dispose();
        else
            signal.Set();
    }

    /// <summary>Shortens the first file, or closes it.</summary>
    public void Step()
    {
        IFile? file;
        lock (_lock)
        {
            if (!_files.TryPeek(out file))
                return;
        }

        if (TryShorten(file))
            return;
        lock (_lock)
            _files.Dequeue();
        file.Dispose();
    }

    /// <summary>Closes all files, and those that are added later.</summary>
    public void Close()
    {
        lock (_lock)
            _isClosed = true;
        // No other thread uses the queue any more.
        while (_files.TryDequeue(out IFile? file))
            file.Dispose();
    }

    /// <returns>False if the file is empty now, or cannot or must not be truncated.</returns>
    private static bool TryShorten(IFile file)
    {
        if (!file.IsLastReference)
            return false;
        try
        {
            long length = Math.Max(0, file.Length - StepBytes);
            file.SetLength(length);
            return length > 0;
        }
        catch (IOException)
        {
            // Then all its space is freed at once.
            return false;
        }
    }
}
