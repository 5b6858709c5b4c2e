namespace Tenet.Foundation.Files;

/// <summary>
/// The one way to finish a file. It is written as a draft under another name, and <see cref="Finish()"/> syncs it, renames it and syncs its directory.
/// So a crash leaves the old file or the whole new one, and another name of the old file keeps its content. A draft that is not finished is deleted.
/// </summary>
/// <remarks>For one thread at a time. <see cref="DurableDirectory"/> makes a directory that is missing.</remarks>
internal sealed class DurableFile : SequentialStream
{
    public const string DraftSuffix = ".tmp";

    private readonly IFileSystem _files;
    private readonly string _path;
    private readonly string _draft;
    private readonly bool _countsLinks;
    private long _length;
    private bool _isClosed;
    private bool _isReplaced;
    private bool _isEnded;

    /// <param name="files">The file system.</param>
    /// <param name="path">The name that it gets. A symbolic link there is replaced.</param>
    /// <param name="draft">Its name until then, on the same file system. What a crash has left there is deleted.</param>
    /// <param name="permissions">The process mask applies.</param>
    public DurableFile(IFileSystem files, string path, string? draft = null, UnixFileMode permissions = FilePermissions.Private)
    {
        (_files, _path, _draft) = (files, path, draft ?? path + DraftSuffix);

        // To empty a leftover would also empty its other names, or the target of a link.
        files.DeleteFile(_draft);
        Draft = files.Open(_draft, FileOpenMode.CreateNew, FileAccess.ReadWrite, permissions);

        // Some file systems give every file a link count of 0.
        _countsLinks = !HasNoName;
    }

    /// <summary>For a writer that chooses its offsets or its pace.</summary>
    public IFile Draft { get; }

    public override bool CanWrite => true;

    public override long Length => _length;

    private bool HasNoName => Draft is OsFile real && OperatingSystem.IsLinux() && Posix.HasNoName(real.Handle);

    /// <summary>Finishes files that belong together, on one file system. All are durable before the first gets its name.</summary>
    public static void Finish(params DurableFile[] together)
    {
        foreach (DurableFile file in together)
        {
            file.Draft.Sync();
            if (!file.CloseOwnDraft())
                throw new IOException($"another process has deleted {file._draft}, or writes the same file; let one finish before the next begins");
        }

        DurableName.Rename(together[0]._files, [.. together.Select(static file => (file._draft, file._path))]);
        foreach (DurableFile file in together)
            file._isEnded = true;
    }

    /// <summary>When this returns, the content and the name are durable.</summary>
    public void Finish() => Finish(this);

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        Draft.Write(buffer, _length);
        _length += buffer.Length;
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    /// <summary>Sets the permissions, whatever the process mask is. They hold from the moment at which the file has its name.</summary>
    public void SetMode(UnixFileMode mode)
    {
        if (Draft is OsFile real && !OperatingSystem.IsWindows())
            File.SetUnixFileMode(real.Handle, mode);
    }

    /// <summary>Takes the owner and the group of another file.</summary>
    /// <returns>False if this process may not, and outside Linux.</returns>
    public bool TryCopyOwner(string from) => Draft is OsFile real && OperatingSystem.IsLinux() && Posix.TryCopyOwner(from, real.Handle);

    protected override void Dispose(bool disposing)
    {
        if (disposing && !_isEnded)
            Abandon();
        base.Dispose(disposing);
    }

    /// <summary>A second writer takes this draft for a leftover, and puts its own there. This one must then neither rename nor delete that.</summary>
    /// <returns>False if the name is another's.</returns>
    private bool CloseOwnDraft()
    {
        if (!_isClosed)
            _isReplaced = _countsLinks && HasNoName;
        _isClosed = true;
        Draft.Dispose();
        return !_isReplaced;
    }

    private void Abandon()
    {
        _isEnded = true;
        if (!CloseOwnDraft())
            return;
        try
        {
            _files.DeleteFile(_draft);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The failure before this one is the one to report.
        }
    }
}
