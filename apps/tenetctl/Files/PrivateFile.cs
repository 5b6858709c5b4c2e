using System.Runtime.InteropServices;
using Tenet.Foundation.Files;

namespace Tenet.Ctl.Files;

/// <summary>A new file that only its owner can read. It gets its name when it is complete and synced; an older file of that name stays until then.</summary>
internal sealed class PrivateFile : IDisposable
{
    private readonly Lock _creation = new();
    private readonly string _path;
    private readonly string _partPath;
    private readonly PosixSignalRegistration? _hangUp;

    /// <exception cref="IOException">It cannot be created.</exception>
    public PrivateFile(string path, string ifSpecial = "Leave --output out to write to standard output")
    {
        if (path.Length == 0)
            throw new IOException("the name of the file is empty");
        FileInfo named = new(path);
        _path = (named.LinkTarget is null ? null : named.ResolveLinkTarget(returnFinalTarget: true)?.FullName) ?? named.FullName;
        if (IsSpecial(named.FullName) || IsSpecial(_path))
            throw new IOException($"{path} is no regular file. {ifSpecial}");
        if (Directory.Exists(_path))
            throw new IOException($"{path} is a directory");
        if (!Directory.Exists(Path.GetDirectoryName(_path)))
            throw new IOException($"open {path}: no such file or directory");
        _partPath = $"{_path}.{Random.Shared.Next():x8}.part";
        FileStreamOptions options = new() { Mode = FileMode.CreateNew, Access = FileAccess.Write, BufferSize = 0 };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        // A lost terminal and SIGQUIT end the process without disposing anything. Their handlers come first, and wait until the file exists.
        lock (_creation)
        {
            _hangUp = OperatingSystem.IsWindows() ? null : PosixSignalRegistration.Create(PosixSignal.SIGHUP, _ => DeletePart(null, EventArgs.Empty));
            if (_hangUp is not null)
                AppDomain.CurrentDomain.ProcessExit += DeletePart;
            try
            {
                Stream = new FileStream(_partPath, options);
            }
            catch
            {
                Unregister();
                throw;
            }
        }
    }

    public FileStream Stream { get; }

    /// <exception cref="IOException">The file cannot be synced or renamed.</exception>
    public void Commit() => Commit(this);

    /// <exception cref="IOException">A file cannot be synced or renamed.</exception>
    public static void Commit(params PrivateFile[] files)
    {
        foreach (PrivateFile file in files)
        {
            file.Stream.Flush(flushToDisk: true);
            file.Stream.Dispose();
        }

        foreach (PrivateFile file in files)
            File.Move(file._partPath, file._path, overwrite: true);
    }

    public void Dispose()
    {
        Stream.Dispose();
        File.Delete(_partPath);
        Unregister();
    }

    /// <summary>The renaming would replace a device, a named pipe or the file behind a descriptor, instead of writing to it.</summary>
    private static bool IsSpecial(string path) =>
        Path.GetDirectoryName(path) is "/dev" or "/dev/fd" || path.StartsWith("/proc/", StringComparison.Ordinal) || (OperatingSystem.IsLinux() && Posix.IsSpecialFile(path));

    private void DeletePart(object? sender, EventArgs exit)
    {
        lock (_creation)
            File.Delete(_partPath);
    }

    private void Unregister()
    {
        _hangUp?.Dispose();
        AppDomain.CurrentDomain.ProcessExit -= DeletePart;
    }
}
