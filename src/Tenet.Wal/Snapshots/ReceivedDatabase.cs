using System.Globalization;
using Tenet.Foundation.Files;

namespace Tenet.Wal;

/// <summary>
/// A database that is being received from a leader (docs/spec/storage.md, 3.6). The file has a temporary name <c>tmp*</c> until <see
/// cref="Complete"/> renames it to the <c>.snap.db</c> of its index. Only one thread at a time.
/// </summary>
/// <remarks>
/// If it is disposed before <see cref="Complete"/>, or after a crash, nothing is left that could be mistaken for a complete database.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ReceivedDatabase : IDisposable
{
    private readonly IFileSystem _files;
    private readonly string _temporary;
    private readonly string _path;
    private readonly IFile _file;
    private bool _ended;

    internal ReceivedDatabase(IFileSystem files, string directory, string path)
    {
        _files = files;
        _path = path;
        _temporary = FreeName(files, directory);
        _file = files.Open(_temporary, FileOpenMode.CreateNew, FileAccess.ReadWrite);
    }

    /// <summary>The path of the complete file.</summary>
    public string Path => _path;

    /// <summary>The number of bytes received.</summary>
    public long Length { get; private set; }

    /// <summary>The file under its temporary name, until <see cref="Complete"/>.</summary>
    internal IFile File => _file;

    internal IFileSystem Files => _files;

    /// <summary>Writes the next bytes.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public void Write(ReadOnlySpan<byte> bytes)
    {
        ObjectDisposedException.ThrowIf(_ended, this);
        _file.WriteEvenly(bytes, Length);
        Length += bytes.Length;
    }

    /// <summary>
    /// Makes the file and its name durable. If a file for the same index exists already, that one is kept and this one is deleted: both are
    /// what a leader had applied at the index, and the older one may be in use.
    /// </summary>
    /// <exception cref="IOException">The disk failed; dispose this object.</exception>
    public void Complete()
    {
        ObjectDisposedException.ThrowIf(_ended, this);
        _file.Sync();

        // Raft receives the snapshot next, and a member that has recorded it cannot start without this file.
        if (_files.FileExists(_path))
            DurableName.Delete(_files, _temporary);
        else
            DurableName.Rename(_files, _temporary, _path);
        _ended = true;
        _file.Dispose();
    }

    /// <summary>Deletes the received data, unless it is complete.</summary>
    public void Dispose()
    {
        if (_ended)
            return;
        _ended = true;
        _file.Dispose();
        _files.DeleteFile(_temporary);
    }

    private static string FreeName(IFileSystem files, string directory)
    {
        for (int number = 1; ; number++)
        {
            string name = $"{directory}/tmp{number.ToString(CultureInfo.InvariantCulture)}";
            if (!files.FileExists(name))
                return name;
        }
    }
}
