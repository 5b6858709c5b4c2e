namespace Tenet.Wal.Segments;

/// <summary>Tells whether the log grows so fast that zeros ahead of it would take bandwidth that its records need.</summary>
internal sealed class AppendRate(TimeProvider time)
{
    private const long WindowBytes = 256 * 1024;

    /// <summary>With the zeros and the database, this takes a fifth of an ordinary cloud volume's 125 MB/s.</summary>
    private const long HighBytesPerSecond = 8_000_000;

    private long _bytes;
    private long _since = time.GetTimestamp();
    private volatile bool _isHigh;

    /// <summary>Any thread.</summary>
    public bool IsHigh => _isHigh;

    public void Add(int bytes)
    {
        _bytes += bytes;
        if (_bytes < WindowBytes)
            return;
        long now = time.GetTimestamp();
        _isHigh = _bytes > HighBytesPerSecond * time.GetElapsedTime(_since, now).TotalSeconds;
        (_bytes, _since) = (0, now);
    }
}
