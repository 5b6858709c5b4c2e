using System.Collections.Concurrent;
using Tenet.Foundation.Files;
using Tenet.Foundation;

namespace Tenet.Archive;

/// <summary>An archive in a directory, for example on a network file system.</summary>
/// <param name="files">The file system.</param>
/// <param name="directory">
/// The directory. It must exist: if it were created, and its file system is not mounted, the archive would fill another disk.
/// </param>
public sealed class DirectoryStore(IFileSystem files, string directory) : IArchiveStore
{
    /// <summary>Objects that are being written have this suffix. What a crash leaves of them is not listed.</summary>
    private const string Writing = ".writing";

    /// <summary>Directories that a name has before its last part.</summary>
    private const int Directories = 2;

    /// <summary>Directories in which nothing is left of an object that was not finished.</summary>
    private readonly ConcurrentDictionary<string, bool> _tidy = new();

    /// <inheritdoc/>
    public string Place => directory;

    /// <inheritdoc/>
    public IReadOnlyList<string> List(string prefix, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        RequireDirectory();
        List<string> names = [];
        Add(prefix[..(prefix.LastIndexOf('/') + 1)], prefix, names, cancellation);
        names.Sort(StringComparer.Ordinal);
        return names;
    }

    /// <inheritdoc/>
    public Stream Read(string name, CancellationToken cancellation) => new FileContent(files.Open(PathOf(name), FileOpenMode.Existing, FileAccess.Read), ownsFile: true);

    /// <inheritdoc/>
    public void Write(string name, Action<Stream> content, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(content);
        string path = PathOf(name);
        string parent = Path.GetDirectoryName(path)!;
        RequireDirectory();
        DurableDirectory.Create(files, parent);

        // The archive's own directory may hold other programs' files.
        if (name.Contains('/', StringComparison.Ordinal))
            Tidy(parent);
        try
        {
            using DurableFile file = new(files, path, draft: path + Writing);
            using FileContent gentle = new(file.Draft, ownsFile: false);
            content(gentle);
            cancellation.ThrowIfCancellationRequested();
            file.Finish();
        }
        catch (IOException)
        {
            // The draft may have stayed. Then the next write deletes it.
            _tidy.TryRemove(parent, out _);
            throw;
        }
    }

    /// <inheritdoc/>
    public void Delete(string name, CancellationToken cancellation)
    {
        string path = PathOf(name);
        files.DeleteFile(path);

        // Otherwise a power cut could undo this deletion, but not later ones.
        if (files.DirectoryExists(Path.GetDirectoryName(path)!))
            files.SyncDirectory(Path.GetDirectoryName(path)!);
    }

    /// <summary>Renames an object within its directory. It keeps its owner, who may be another user than the caller.</summary>
    internal void Rename(string name, string other) => DurableName.Rename(files, PathOf(name), PathOf(other));

    /// <summary>The space for a copy of the database. The reserve is for entries, and for a member on the same volume.</summary>
    internal CopySpace SpaceForCopy() => new(files, directory) { Reserve = CopySpace.WriteReserve };

    /// <summary>Creates and deletes an empty file beside an object. It is never listed, and the next writer deletes what a crash leaves.</summary>
    /// <param name="name">The object.</param>
    /// <param name="member">Keeps the files of several members apart.</param>
    internal void ProbeWrite(string name, ulong member)
    {
        string path = PathOf($"{name[..name.LastIndexOf('/')]}/probe-{member:x}{Writing}");
        files.DeleteFile(path);
        files.Open(path, FileOpenMode.CreateNew, FileAccess.ReadWrite).Dispose();
        files.DeleteFile(path);
    }

    private void RequireDirectory()
    {
        if (!files.DirectoryExists(directory))
            throw new IOException($"{directory} does not exist: create it, or mount its file system");
    }

    /// <summary>
    /// Deletes what an end in the middle of a write has left. Should another member be writing there, its write fails, and it tries again.
    /// </summary>
    private void Tidy(string parent)
    {
        if (!_tidy.TryAdd(parent, true))
            return;
        foreach (string name in files.List(parent).Where(static name => name.EndsWith(Writing, StringComparison.Ordinal)))
            files.DeleteFile($"{parent}/{name}");
    }

    private string PathOf(string name) => $"{directory.TrimEnd('/')}/{name}";

    private void Add(string parent, string prefix, List<string> names, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        string path = PathOf(parent).TrimEnd('/');
        if (!files.DirectoryExists(path))
            return;
        bool hasDirectories = parent.Count(static letter => letter == '/') < Directories;
        foreach (string name in files.List(path, prefix.Length > parent.Length ? prefix[parent.Length..] : ""))
        {
            string full = parent + name;
            if (hasDirectories && files.DirectoryExists(PathOf(full)))
            {
                if (full.StartsWith(prefix, StringComparison.Ordinal) || prefix.StartsWith(full + '/', StringComparison.Ordinal))
                    Add(full + '/', prefix, names, cancellation);
            }
            else if (full.StartsWith(prefix, StringComparison.Ordinal) && !full.EndsWith(Writing, StringComparison.Ordinal))
            {
                names.Add(full);
            }
        }
    }

    /// <summary>A file from its beginning to its end, or a new one that grows.</summary>
    private sealed class FileContent(IFile file, bool ownsFile) : SequentialStream
    {
        public override bool CanRead => true;

        public override bool CanWrite => true;

        public override long Length => file.Length;

        public override long Position { get; set; }

        public override int Read(Span<byte> buffer)
        {
            int read = file.Read(buffer, Position);
            Position += read;
            return read;
        }

        public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            file.WriteGently(buffer, Position);
            Position += buffer.Length;
        }

        public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

        protected override void Dispose(bool disposing)
        {
            if (disposing && ownsFile)
                file.Dispose();
            base.Dispose(disposing);
        }
    }
}
