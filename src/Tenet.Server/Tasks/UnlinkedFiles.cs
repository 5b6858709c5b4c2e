using Tenet.Foundation.Files;
using Tenet.Server.Threads;

namespace Tenet.Server.Tasks;

/// <summary>
/// Files that were deleted while they were open: replaced databases, old segments of the log. To close a large one frees all its space at
/// once, and every sync of the disk waits for that, so each is shortened in steps before.
/// </summary>
/// <remarks>
/// Files are added only after their deletion is durable: after a power failure no shortened file may have its name back. Any thread may add
/// a file; one loop calls <see cref="Step"/>, and <see cref="Close"/> is called after its last turn.
/// </remarks>
internal sealed class UnlinkedFiles(WakeSignal signal)
{
    /// <summary>The number of bytes that are freed at once. Syncs of the log wait for that.</summary>
    private const long StepBytes = 4 << 20;

    private readonly Lock _lock = new();
    private readonly Queue<IFile> _files = [];
    private bool _isClosed;

    public bool IsEmpty
    {
        get
        {
            lock (_lock)
                return _files.Count == 0;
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
        // Nobody adds to it any more, nor takes from it.
        while (_files.TryDequeue(out IFile? file))
            file.Dispose();
    }

    /// <returns>False if nothing is left of it, or it must go at once.</returns>
    private static bool TryShorten(IFile file)
    {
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
