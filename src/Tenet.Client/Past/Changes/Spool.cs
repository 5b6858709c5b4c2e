namespace Tenet.Client.Past.Changes;

/// <summary>
/// Any number of records. Beyond a few megabytes they lie in a temporary file that has no name, so that no value is left on the disk however the
/// process ends. Not thread-safe.
/// </summary>
/// <param name="mayUseFile">False to stay in memory. The caller limits the size then.</param>
internal sealed class Spool(bool mayUseFile) : IDisposable
{
    private const int MemoryBytesMax = 8 << 20;
    private const int BufferBytes = 8 << 10;

    private Stream _stream = new MemoryStream();

    /// <summary>The position of the next record.</summary>
    public long Length { get; private set; }

    /// <returns>Its position.</returns>
    /// <exception cref="UndoException">The temporary file cannot be written.</exception>
    public long Add(ReadOnlySpan<byte> record)
    {
        long position = Length;
        try
        {
            if (mayUseFile && _stream is MemoryStream { Length: > MemoryBytesMax } memory)
                MoveToFile(memory);
            MoveTo(position);
            _stream.Write(BitConverter.GetBytes(record.Length));
            _stream.Write(record);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw Unwritable(exception);
        }

        Length += sizeof(int) + record.Length;
        return position;
    }

    /// <summary>Reads one record, after <see cref="Flush"/>, and moves the position on to the next.</summary>
    public byte[] Read(ref long position)
    {
        MoveTo(position);
        Span<byte> length = stackalloc byte[sizeof(int)];
        _stream.ReadExactly(length);
        byte[] record = new byte[BitConverter.ToInt32(length)];
        _stream.ReadExactly(record);
        position += sizeof(int) + record.Length;
        return record;
    }

    /// <exception cref="UndoException">The temporary file cannot be written.</exception>
    public void Flush()
    {
        try
        {
            _stream.Flush();
        }
        catch (IOException exception)
        {
            throw Unwritable(exception);
        }
    }

    public void Dispose()
    {
        try
        {
            _stream.Dispose();
        }
        catch (IOException)
        {
            // The disk is full, and nobody needs the rest of the buffer.
        }
    }

    private static UndoException Unwritable(Exception exception) => new(
        $"cannot keep the list of keys in {Path.GetTempPath()} ({exception.Message}). Set TMPDIR to a directory with more space", exception);

    private void MoveTo(long position)
    {
        if (_stream.Position != position)
            _stream.Position = position;
    }

    private void MoveToFile(MemoryStream memory)
    {
        // Only the user can read this file.
        string path = Path.GetTempFileName();
#pragma warning disable RS0030 // Scratch space, whose name goes at once.
        _stream = new FileStream(path, FileMode.Open, FileAccess.ReadWrite, FileShare.Delete, BufferBytes);
#pragma warning restore RS0030
        File.Delete(path);
        memory.WriteTo(_stream);
    }
}
