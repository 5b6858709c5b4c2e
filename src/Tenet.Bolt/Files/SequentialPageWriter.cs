using Tenet.Bolt.Pages;
using Tenet.Foundation;
using Tenet.Foundation.Checksums;
using Tenet.Foundation.Files;

namespace Tenet.Bolt.Files;

/// <summary>Combines writes to adjacent positions into large ones. All bytes are in the file after <see cref="Flush"/>.</summary>
internal sealed class SequentialPageWriter(byte[] buffer)
{
    private IFile? _file;
    private long _offset;
    private int _used;

    // The checksum of the current page up to this place in the buffer.
    private uint _checksum;
    private int _summed;

    /// <summary>The position of the next byte.</summary>
    public long Position => _offset + _used;

    public void Begin(IFile file)
    {
        _file = file;
        _offset = 0;
        _used = 0;
        _summed = 0;
    }

    /// <summary>Moves to a page, whose checksum begins here.</summary>
    public void BeginPage(long offset)
    {
        if (offset != Position)
        {
            Flush();
            _offset = offset;
        }

        (_checksum, _summed) = (0, _used);
    }

    /// <summary>Fills the rest of the page, with a checksum if there is space for it.</summary>
    public void EndPage(long end)
    {
        Invariant.That(end >= Position, $"a page's content ends at {Position}, behind the page's end at {end}");
        if (end - Position < PageChecksum.Bytes)
        {
            ZeroTo(end);
            return;
        }

        ZeroTo(end - PageChecksum.Bytes);
        AddToChecksum();
        PageChecksum.Write(Take(PageChecksum.Bytes), _checksum);
    }

    /// <summary>Gets space for this number of bytes, which the caller fills. At most the size of the buffer.</summary>
    public Span<byte> Take(int length)
    {
        if (length > buffer.Length - _used)
            Flush();
        Span<byte> page = buffer.AsSpan(_used, length);
        _used += length;
        return page;
    }

    public void Append(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length > buffer.Length - _used)
            Flush();
        if (bytes.Length >= buffer.Length)
        {
            _checksum = Crc32C.Update(_checksum, bytes);
            Write(bytes);
            return;
        }

        bytes.CopyTo(buffer.AsSpan(_used));
        _used += bytes.Length;
    }

    private void ZeroTo(long offset)
    {
        while (Position < offset)
            Take((int)Math.Min(offset - Position, buffer.Length)).Clear();
    }

    public void Flush()
    {
        if (_used == 0)
            return;
        AddToChecksum();
        int length = _used;
        (_used, _summed) = (0, 0);
        Write(buffer.AsSpan(0, length));
    }

    private void AddToChecksum()
    {
        _checksum = Crc32C.Update(_checksum, buffer.AsSpan(_summed, _used - _summed));
        _summed = _used;
    }

    private void Write(ReadOnlySpan<byte> bytes)
    {
        Invariant.That(_file is not null, $"nothing was begun");
        _file.Write(bytes, _offset);
        _offset += bytes.Length;
    }
}
