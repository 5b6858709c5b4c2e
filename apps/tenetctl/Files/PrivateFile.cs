using System.Runtime.InteropServices;
using Tenet.Foundation.Files;

namespace Tenet.Ctl.Files;

/// <summary>A <see cref="DurableFile"/> that the user has named. It follows a symbolic link, replaces no pipe or device, and leaves no draft when the terminal is lost.</summary>
internal sealed class PrivateFile : IDisposable
{
    private readonly Lock _creation = new();
    private readonly string _partPath;
    private readonly PosixSignalRegistration? _hangUp;

    /// <exception cref="IOException">It cannot be created.</exception>
    public PrivateFile(string path, string ifSpecial = "Leave --output out to write to standard output")
    {
        if (path.Length == 0)
            throw new IOException("the name of the file is empty");
        FileInfo named = new(path);
        string target = (named.LinkTarget is null ? null : named.ResolveLinkTarget(returnFinalTarget: true)?.FullName) ?? named.FullName;
        if (IsSpecial(named.FullName) || IsSpecial(target))
            throw new IOException($"{path} is no regular file. {ifSpecial}");
        if (Directory.Exists(target))
            throw new IOException($"{path} is a directory");
        if (!Directory.Exists(Path.GetDirectoryName(target)))
            throw new IOException($"open {path}: no such file or directory");
        _partPath = $"{target}.{Random.Shared.Next():x8}.part";
        // A lost terminal and SIGQUIT end the process without disposing anything. Their handlers come first, and wait until the file exists.
        lock (_creation)
        {
            _hangUp = OperatingSystem.IsWindows() ? null : PosixSignalRegistration.Create(PosixSignal.SIGHUP, _ => DeletePart(null, EventArgs.Empty));
            if (_hangUp is not null)
                AppDomain.CurrentDomain.ProcessExit += DeletePart;
            try
            {
                Stream = new DurableFile(OsFileSystem.ForOutput, target, _partPath);
            }
            catch
            {
                Unregister();
                throw;
            }
        }
    }

    public DurableFile Stream { get; }

    public void Dispose()
    {
        Stream.Dispose();
        Unregister();
    }

    /// <summary>The renaming would replace a device, a named pipe or the file behind a descriptor, instead of writing to it.</summary>
    public static bool IsSpecial(string path) =>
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
