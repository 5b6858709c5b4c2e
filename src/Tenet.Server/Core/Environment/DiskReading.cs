using System.Buffers;
using Tenet.Foundation;
using Tenet.Foundation.Files;

namespace Tenet.Server;

/// <summary>
/// Reads a database file to find unreadable places on the disk. Reading such a place through the memory mapping ends the process: the system sends a
/// signal that .NET cannot turn into an exception.
/// </summary>
internal static class DiskReading
{
    private const int PieceBytes = 64 * 1024;

    /// <summary>Reads a whole file, if it exists.</summary>
    /// <exception cref="CorruptionException">A place cannot be read.</exception>
    public static void All(IFileSystem files, string path)
    {
        if (!files.FileExists(path))
            return;
        using IFile file = files.Open(path, FileOpenMode.Existing, FileAccess.Read);
        Part(file, 0, long.MaxValue);
    }

    /// <summary>Reads a small database, if it exists. Of a large one it reads only the meta pages, and leaves the rest to its scan or to the scrub.</summary>
    /// <exception cref="CorruptionException">A place cannot be read.</exception>
    public static void BeforeOpening(IFileSystem files, string path, long largeBytes)
    {
        if (!files.FileExists(path))
            return;
        using IFile file = files.Open(path, FileOpenMode.Existing, FileAccess.Read);
        Part(file, 0, file.Length < largeBytes ? long.MaxValue : 2 * PieceBytes);
    }

    /// <summary>Reads a file from one offset up to another, or to its end.</summary>
    /// <exception cref="CorruptionException">A place cannot be read.</exception>
    public static void Part(IFile file, long from, long to)
    {
        byte[] piece = ArrayPool<byte>.Shared.Rent(PieceBytes);
        try
        {
            while (from < to && Read(file, piece.AsSpan(0, (int)Math.Min(PieceBytes, to - from)), from) is var count and > 0)
                from += count;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(piece);
        }
    }

    private static int Read(IFile file, Span<byte> piece, long offset)
    {
        try
        {
            return file.Read(piece, offset);
        }
        catch (IOException failure)
        {
            throw new CorruptionException(file.Path, offset, "data that can be read", failure.Message);
        }
    }
}
