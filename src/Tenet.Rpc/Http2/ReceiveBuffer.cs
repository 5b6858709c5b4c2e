using System.Buffers;
using System.Runtime.CompilerServices;

namespace Tenet.Rpc.Http2;

/// <summary>
/// The received bytes of a connection that are not consumed yet. A quiet connection waits without a buffer, and a busy one with a small
/// buffer: ten thousand connections would otherwise cost hundreds of megabytes.
/// </summary>
internal sealed class ReceiveBuffer(Stream stream)
{
    private const int Small = 4 * 1024;
    private const int Large = 64 * 1024;

    /// <summary>A connection is busy after this many reads without a pause. It keeps its buffer then, which saves a system call for each read.</summary>
    private const int BusyReads = 16;
    private const int PauseMilliseconds = 250;

    private byte[] _bytes = [];
    private int _start;
    private int _end;
    private bool _expectsMuch;
    private int _readsInARow;
    private long _readAt;

    /// <summary>The bytes that are not consumed yet. Valid until the next read.</summary>
    public ArraySegment<byte> Unused => new(_bytes, _start, _end - _start);

    /// <summary>Consumes the first bytes.</summary>
    public void Use(int count) => _start += count;

    /// <summary>Waits for more.</summary>
    /// <param name="wanted">How many bytes are needed in one piece.</param>
    /// <returns>False at the end of the stream.</returns>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<bool> ReadAsync(int wanted)
    {
        if (_start == _end)
        {
            _start = _end = 0;
            bool wasMuch = _expectsMuch || _bytes.Length >= Large;
            if (wasMuch || _readsInARow < BusyReads)
            {
                // Callers send much at once, or nothing for a long time. So wait without a buffer, and rent one when data arrives.
                Return();
                _ = await stream.ReadAsync(Memory<byte>.Empty);
                _bytes = ArrayPool<byte>.Shared.Rent(wasMuch ? Large : Small);
            }
        }

        if (_bytes.Length == 0 || wanted > _bytes.Length || _bytes.Length - _end < wanted - (_end - _start) || _end == _bytes.Length)
            EnsureCapacity(wanted);
        int free = _bytes.Length - _end;
        int read = await stream.ReadAsync(_bytes.AsMemory(_end));
        _end += read;
        _expectsMuch = read == free || read > Small;
        CountRead();
        return read > 0;
    }

    /// <summary>Gives the memory back.</summary>
    public void Return()
    {
        if (_bytes.Length > 0)
            ArrayPool<byte>.Shared.Return(_bytes);
        (_bytes, _start, _end) = ([], 0, 0);
    }

    private void CountRead()
    {
        long now = Environment.TickCount64;
        _readsInARow = now - _readAt < PauseMilliseconds ? Math.Min(_readsInARow + 1, BusyReads) : 0;
        _readAt = now;
    }

    private void EnsureCapacity(int wanted)
    {
        int kept = _end - _start;
        int size = wanted > Small || kept > Small / 2 ? Math.Max(Large, wanted) : Small;
        if (size <= _bytes.Length)
        {
            _bytes.AsSpan(_start, kept).CopyTo(_bytes);
        }
        else
        {
            byte[] larger = ArrayPool<byte>.Shared.Rent(size);
            _bytes.AsSpan(_start, kept).CopyTo(larger);
            Return();
            _bytes = larger;
        }

        (_start, _end) = (0, kept);
    }
}
