using System.Buffers;
using System.IO.Pipelines;

namespace Tenet.Json;

/// <summary>An output buffer of any length. It consists of pooled pieces instead of one block, and returns each piece to the pool once it is written.</summary>
internal sealed class JsonOutput : IDisposable
{
    private const int FirstBytes = 4 * 1024;
    private const int PieceBytes = 64 * 1024;

    private readonly List<ArraySegment<byte>> _full = [];
    private byte[] _last = [];
    private int _used;

    /// <summary>How many bytes are in it.</summary>
    public long Length { get; private set; }

    public void Write(ReadOnlySpan<byte> bytes)
    {
        while (bytes.Length > 0)
        {
            Span<byte> free = GetSpan(1);
            int part = Math.Min(free.Length, bytes.Length);
            bytes[..part].CopyTo(free);
            Advance(part);
            bytes = bytes[part..];
        }
    }

    public void Write(byte one)
    {
        GetSpan(1)[0] = one;
        Advance(1);
    }

    /// <summary>Gets free space of at least this number of bytes, which must be small.</summary>
    public Span<byte> GetSpan(int bytes)
    {
        if (_last.Length - _used < bytes)
        {
            if (_used > 0)
                _full.Add(new ArraySegment<byte>(_last, 0, _used));
            _last = ArrayPool<byte>.Shared.Rent(Math.Max(bytes, _full.Count == 0 ? FirstBytes : PieceBytes));
            _used = 0;
        }

        return _last.AsSpan(_used);
    }

    public void Advance(int bytes)
    {
        _used += bytes;
        Length += bytes;
    }

    /// <summary>Writes everything to a pipe without waiting for its reader, and is empty afterwards.</summary>
    public void MoveTo(PipeWriter writer)
    {
        foreach (ArraySegment<byte> piece in _full)
        {
            writer.Write(piece.AsSpan());
            ArrayPool<byte>.Shared.Return(piece.Array!);
        }

        _full.Clear();
        writer.Write(_last.AsSpan(0, _used));
        _used = 0;
        Length = 0;
    }

    /// <summary>Sends everything as fast as the caller reads, and is empty afterwards. Memory is released piece by piece.</summary>
    public async ValueTask SendToAsync(PipeWriter writer, CancellationToken cancellation)
    {
        while (_full.Count > 0)
        {
            // Removing from the front is cheap: the pieces are large, so there are few.
            ArraySegment<byte> piece = _full[0];
            _full.RemoveAt(0);
            writer.Write(piece.AsSpan());
            ArrayPool<byte>.Shared.Return(piece.Array!);
            await writer.FlushAsync(cancellation);
        }

        writer.Write(_last.AsSpan(0, _used));
        _used = 0;
        Length = 0;
        await writer.FlushAsync(cancellation);
    }

    /// <summary>Copies everything into one array, for data that must be sent as one message.</summary>
    public byte[] ToArray()
    {
        byte[] all = new byte[Length];
        int at = 0;
        foreach (ArraySegment<byte> piece in _full)
        {
            piece.AsSpan().CopyTo(all.AsSpan(at));
            at += piece.Count;
        }

        _last.AsSpan(0, _used).CopyTo(all.AsSpan(at));
        return all;
    }

    public void Dispose()
    {
        foreach (ArraySegment<byte> piece in _full)
            ArrayPool<byte>.Shared.Return(piece.Array!);
        _full.Clear();
        if (_last.Length > 0)
            ArrayPool<byte>.Shared.Return(_last);
        _last = [];
        _used = 0;
        Length = 0;
    }
}
