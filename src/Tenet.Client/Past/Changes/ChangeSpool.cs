using Google.Protobuf;
using Tenet.Protocol.Mvccpb;

namespace Tenet.Client.Past.Changes;

/// <summary>
/// A list of changes of any length. A long one lies in a temporary file that has no name, so that no value is left on the disk however the
/// process ends. All changes are added before the first is read.
/// </summary>
/// <param name="allowance">Keeps the list in memory, and limits it; null for no limit.</param>
internal sealed class ChangeSpool(MemoryAllowance? allowance = null) : IDisposable
{
    private const int MemoryBytesMax = 8 << 20;
    private const int BufferBytes = 8 << 10;
    private const Event.Types.EventType Freeing = Event.Types.EventType.Delete;

    private Stream _stream = new MemoryStream();

    public long Count { get; private set; }

    /// <returns>Its position, for <see cref="ReadAt"/>.</returns>
    /// <exception cref="UndoException">The temporary file cannot be written, or the allowance is used up.</exception>
    public long Add(Change change)
    {
        Event.Types.EventType type = change.FreesSpace ? Freeing : default;
        byte[] record = new Event { Type = type, PrevKv = change.Before, Kv = change.After }.ToByteArray();
        allowance?.Take(record.Length);
        long position = _stream.Position;
        try
        {
            if (allowance is null && _stream is MemoryStream { Length: > MemoryBytesMax } memory)
                MoveToFile(memory);
            _stream.Write(BitConverter.GetBytes(record.Length));
            _stream.Write(record);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw Unwritable(exception);
        }

        Count++;
        return position;
    }

    /// <summary>Reads from the start. There is one reader at a time.</summary>
    /// <exception cref="UndoException">The end of the temporary file cannot be written.</exception>
    public IEnumerable<Change> Read()
    {
        Flush();
        _stream.Position = 0;
        for (long i = 0; i < Count; i++)
            yield return ReadAt(_stream.Position);
    }

    /// <summary>Reads from the start, and gives the positions of the wanted changes.</summary>
    /// <exception cref="UndoException">The end of the temporary file cannot be written.</exception>
    public IEnumerable<long> PositionsOf(Func<Change, bool> isWanted)
    {
        long position = 0;
        foreach (Change change in Read())
        {
            if (isWanted(change))
                yield return position;
            position = _stream.Position;
        }
    }

    /// <summary>Reads one change, after <see cref="Flush"/>.</summary>
    public Change ReadAt(long position)
    {
        if (_stream.Position != position)
            _stream.Position = position;
        Span<byte> length = stackalloc byte[sizeof(int)];
        _stream.ReadExactly(length);
        byte[] record = new byte[BitConverter.ToInt32(length)];
        _stream.ReadExactly(record);
        Event read = Event.Parser.ParseFrom(record);
        return new(read.PrevKv, read.Kv) { FreesSpace = read.Type == Freeing };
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

    private void MoveToFile(MemoryStream memory)
    {
        // Only the user can read this file.
        string path = Path.GetTempFileName();
        _stream = new FileStream(path, FileMode.Open, FileAccess.ReadWrite, FileShare.Delete, BufferBytes);
        File.Delete(path);
        memory.WriteTo(_stream);
    }
}
