using Tenet.Foundation.Files;

namespace Tenet.Wal.Segments;

/// <summary>
/// The file of the next segment: empty, locked, with reserved space, and named <c>0.tmp</c> or <c>1.tmp</c> in turn. It is created in
/// advance, so that reserving space does not delay appending. Any thread may create it; the appending thread uses it.
/// </summary>
/// <remarks>
/// The lock is held while the file is created. If the appending thread needs it at that moment, it waits only for the rest of what it would
/// otherwise do itself. It is also held for each step of zeros, so none is written after the file is taken.
/// </remarks>
internal sealed class NextSegment(IFileSystem files, string directory, long bytes) : IDisposable
{
    /// <summary>A sync of the log may wait for one step: a millisecond on an ordinary cloud volume.</summary>
    private const int FillStepBytes = 128 * 1024;

    private readonly Lock _gate = new();
    private IFile? _file;
    private ZeroFill? _zeros;
    private int _made;
    private bool _closed;

    public bool IsReady => Volatile.Read(ref _file) is not null;

    public static bool IsName(string name) => name is "0.tmp" or "1.tmp";

    public static string PathOf(string directory, int number) => $"{directory}/{number % 2}.tmp";

    /// <summary>Frees the space that a crash has left reserved. Called before the first use.</summary>
    public void RemoveLeftovers()
    {
        foreach (string path in new[] { PathOf(directory, 0), PathOf(directory, 1) }.Where(files.FileExists))
            files.DeleteFile(path);
    }

    /// <summary>Creates the file unless it exists.</summary>
    public void Prepare()
    {
        lock (_gate)
        {
            if (_file is null && !_closed)
                _file = Make();
        }
    }

    /// <summary>Writes one step of zeros, unless the file has them up to this offset.</summary>
    /// <returns>False if there was nothing to do.</returns>
    public bool TryFill(long upTo)
    {
        lock (_gate)
        {
            if (_file is null || _zeros!.IsFinished || _zeros.End >= upTo)
                return false;
            _zeros.Write(_zeros.End, FillStepBytes, sends: true);
            return true;
        }
    }

    /// <summary>Returns the file, and creates it if necessary. The caller renames it.</summary>
    public (IFile File, ZeroFill Zeros) Take()
    {
        lock (_gate)
        {
            IFile file = _file ?? Make();
            _file = null;
            return (file, _zeros!);
        }
    }

    /// <summary>Creates the file of a new log's first segment, so that the one after it is <c>0.tmp</c>, as in etcd. The caller renames it.</summary>
    public (IFile File, ZeroFill Zeros) TakeFirst()
    {
        _made = 1;
        return Take();
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _closed = true;
            if (_file is null)
                return;
            files.DeleteFile(_file.Path);
            _file.Dispose();
            _file = null;
        }
    }

    private IFile Make()
    {
        // A leftover may contain records, which must not follow new ones. It may also have another name, so it is not emptied.
        files.DeleteFile(PathOf(directory, _made));
        IFile file = SegmentDirectory.OpenLocked(files, PathOf(directory, _made), FileOpenMode.CreateNew);
        try
        {
            file.Preallocate(bytes);
            _zeros = new ZeroFill(file);
            _made++;
            return file;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }
}
