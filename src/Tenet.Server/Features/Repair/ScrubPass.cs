using System.Collections;
using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.State.Backends;

namespace Tenet.Server.Features.Repair;

/// <summary>
/// Reads the database once, in small steps: first the pages of the records, then the rest of the file, which a snapshot reads too. Each page is read
/// with a system call before the mapping touches it (<see cref="DiskReading"/>), and is in the cache by then.
/// </summary>
internal sealed class ScrubPass(IFileSystem files, Backend backend)
{
    private const int UnitBytes = 4_096;

    /// <summary>A step ends after this many bytes.</summary>
    private const int StepBytes = 1 << 20;

    /// <summary>It also ends after this many jumps in the file, because disks limit their operations too.</summary>
    private const int StepJumps = 64;

    private readonly BitArray _isRead = new((int)(backend.Size / UnitBytes));
    private BackendScrub? _records = new(backend);
    private int _nextUnit;
    private long _position;
    private long _bytes;
    private int _jumps;

    /// <returns>False when the pass is complete.</returns>
    /// <exception cref="CorruptionException">The database is damaged.</exception>
    public bool Step()
    {
        // The member would go on with the open file, and lose it when it stops.
        if (!files.FileExists(backend.Path))
            throw new CorruptionException(backend.Path, 0, "the database", "that the file is missing");
        using IFile file = files.Open(backend.Path, FileOpenMode.Existing, FileAccess.Read);
        (_bytes, _jumps) = (0, 0);
        if (_records?.Step((offset, length) => Read(file, offset, length), IsEnough) == true)
            return true;
        _records = null;
        while (_nextUnit < _isRead.Length && !IsEnough())
            ReadNextGap(file);
        return _nextUnit < _isRead.Length;
    }

    private bool IsEnough() => _bytes >= StepBytes || _jumps >= StepJumps;

    private void ReadNextGap(IFile file)
    {
        while (_nextUnit < _isRead.Length && _isRead[_nextUnit])
            _nextUnit++;
        int first = _nextUnit;
        long end = Math.Min(_isRead.Length, first + 1 + (StepBytes - _bytes) / UnitBytes);
        while (_nextUnit < end && !_isRead[_nextUnit])
            _nextUnit++;
        Read(file, (long)first * UnitBytes, (_nextUnit - first) * UnitBytes);
    }

    private void Read(IFile file, long offset, int length)
    {
        DiskReading.Part(file, offset, offset + length);
        _jumps += offset == _position ? 0 : 1;
        _bytes += length;
        _position = offset + length;
        for (long unit = offset / UnitBytes; unit < Math.Min(_position / UnitBytes, _isRead.Length); unit++)
            _isRead[(int)unit] = true;
    }
}
