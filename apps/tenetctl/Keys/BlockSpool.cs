using Microsoft.Win32.SafeHandles;
using Tenet.CommandLine;

namespace Tenet.Ctl.Keys;

/// <summary>
/// Keeps blocks of bytes in order: the first in memory, the others in a temporary file without a name. If that file cannot be written, all stay in memory,
/// because keys must be readable on a host whose disk is full or read-only.
/// </summary>
/// <param name="createFile">Creates an empty file that only the user can read, and returns its path.</param>
internal sealed class BlockSpool(Func<string> createFile) : IDisposable
{
    private const int MemoryBytesMax = 8 << 20;

    private readonly List<(byte[]? Held, long Offset, int Length)> _blocks = [];
    private SafeFileHandle? _file;
    private long _fileBytes;
    private long _bytes;
    private bool _isUnwritable;

    public void Add(byte[] block)
    {
        long offset = _fileBytes;
        _bytes += block.Length;
        bool isWritten = _bytes > MemoryBytesMax && !_isUnwritable && TryWrite(block);
        _blocks.Add((isWritten ? null : block, offset, block.Length));
    }

    /// <exception cref="CommandException">The file cannot be read.</exception>
    public IEnumerable<byte[]> Read()
    {
        foreach ((byte[]? held, long offset, int length) in _blocks)
            yield return held ?? ReadAt(offset, length);
    }

    public void Clear()
    {
        _blocks.Clear();
        _bytes = _fileBytes = 0;
    }

    public void Dispose() => _file?.Dispose();

    private bool TryWrite(byte[] block)
    {
        try
        {
            if (_file is null)
            {
                string path = createFile();
#pragma warning disable RS0030 // Scratch space, whose name goes at once.
                _file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.Delete);
#pragma warning restore RS0030
                File.Delete(path);
            }

            RandomAccess.Write(_file, block, _fileBytes);
            _fileBytes += block.Length;
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            _isUnwritable = true;
            MoveToMemory();
            return false;
        }
    }

    /// <summary>Gives the file's space back, because the output or a member may need the same disk.</summary>
    private void MoveToMemory()
    {
        for (int i = 0; i < _blocks.Count; i++)
        {
            (byte[]? held, long offset, int length) = _blocks[i];
            _blocks[i] = (held ?? ReadAt(offset, length), offset, length);
        }

        _file?.Dispose();
    }

    private byte[] ReadAt(long offset, int length)
    {
        byte[] block = new byte[length];
        try
        {
            for (int done = 0; done < length;)
            {
                int read = RandomAccess.Read(_file!, block.AsSpan(done), offset + done);
                done += read > 0 ? read : throw new EndOfStreamException();
            }

            return block;
        }
        catch (IOException failure)
        {
            throw new CommandException(
                ExitCode.InputOutput, $"the output is incomplete: cannot read a temporary file in {Path.GetTempPath()} ({failure.Message}). Set TMPDIR to another directory", failure);
        }
    }
}
