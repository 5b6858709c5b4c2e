using Tenet.Foundation;
using Tenet.Foundation.Files;

namespace Tenet.Server;

/// <summary>
/// Reads a database file to find unreadable places on the disk. Reading such a place through the memory mapping ends the process: the system sends a
/// signal that .NET cannot turn into an exception.
/// </summary>
internal static class DiskReading
{
    private const int PieceBytes = 1 << 20;

    /// <summary>Reads the next part of a file.</summary>
    /// <returns>Where to continue; 0 after the end.</returns>
    /// <exception cref="CorruptionException">A place cannot be read.</exception>
    public static long Step(IFileSystem files, string path, long offset)
    {
        using IFile file = files.Open(path, FileOpenMode.Existing, FileAccess.Read);
        return Step(file, new byte[PieceBytes], offset);
    }

    /// <summary>Reads a whole file, if it exists.</summary>
    /// <exception cref="CorruptionException">A place cannot be read.</exception>
    public static void All(IFileSystem files, string path)
    {
        if (!files.FileExists(path))
            return;
        using IFile file = files.Open(path, FileOpenMode.Existing, FileAccess.Read);
        byte[] piece = new byte[(int)Math.Min(file.Length, PieceBytes)];
        for (long next = Step(file, piece, 0); next > 0;)
            next = Step(file, piece, next);
    }

    private static long Step(IFile file, byte[] piece, long offset)
    {
        try
        {
            int count = file.Read(piece, offset);
            return count > 0 && offset + count < file.Length ? offset + count : 0;
        }
        catch (IOException failure)
        {
            throw new CorruptionException(file.Path, offset, "data that can be read", failure.Message);
        }
    }
}
