using Tenet.Archive;
using Tenet.Foundation.Files;
using Tenet.Hosting;
using Tenet.Hosting.Settings;

namespace Tenet.App.Setup;

/// <summary>The directories in which a configuration lets the member write. Each change leaves the step that takes it back.</summary>
internal sealed class WrittenPaths(FlagValues settings, TenetOptions options, ServiceAccount? account, Stack<Action> undo)
{
    private const UnixFileMode Readable = FilePermissions.PrivateDirectory | UnixFileMode.GroupRead | UnixFileMode.GroupExecute | UnixFileMode.OtherRead | UnixFileMode.OtherExecute;

    /// <summary>Those without which the member must not start. A log's whole directory counts, because its files are rotated.</summary>
    public string[] Needed => [settings.Text("pki-dir"), options.Member.DataDirectory, .. WalPlace.Concat(ParentsOf(LogFiles)).Distinct()];

    public string[] Archive => options.Archive is DirectoryStore store ? [store.Place] : [];

    /// <summary>The member makes the directory of its write-ahead log itself, unless that is a mount point.</summary>
    private IEnumerable<string> WalPlace => options.Member.WalDirectory?.TrimEnd('/') is not { } log ? [] : IsMountPoint(log) ? [log] : ParentsOf([log]);

    /// <summary>The service has a relative path in its own directory.</summary>
    private IEnumerable<string> LogFiles =>
        settings.Text("log-outputs").Split(',').Append(settings.Text("audit-log")).Where(static path => Path.IsPathRooted(path) && path.Split('/') is not ["", "dev" or "proc", ..]);

    /// <summary>Makes a directory that the service can get through, whatever root's umask is.</summary>
    public static void CreateReadable(string? directory, Stack<Action> undo)
    {
        if (string.IsNullOrEmpty(directory) || Directory.Exists(directory))
            return;
        CreateReadable(Path.GetDirectoryName(directory), undo);
        Create(directory, undo);
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(directory, Readable);
    }

    public void CreateNeeded()
    {
        foreach (string directory in Needed)
        {
            CreateReadable(Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(directory)), undo);
            Create(directory, undo);
            TryToOwn(directory);
        }
    }

    /// <summary>The directory is made only directly below a mount point. Elsewhere, its absence may mean that the share is not mounted.</summary>
    public void CreateArchive()
    {
        foreach (string directory in Archive)
        {
            if (!Directory.Exists(directory) && IsMountPoint(Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(directory))))
                Try(() => Create(directory, undo));
            TryToOwn(directory);
        }
    }

    /// <summary>Runs as the member's user.</summary>
    public void RequireWritable()
    {
        try
        {
            ArchiveAccess.ProbeDirectory(options.Member.DataDirectory);
            foreach (string directory in new[] { options.Member.MemberDirectory, options.Member.EffectiveWalDirectory }.Where(Directory.Exists))
                ArchiveAccess.ProbeDirectory(directory);
            foreach (string file in LogFiles)
            {
                bool isNew = !File.Exists(file);
                OsFileSystem.Instance.Open(file, isNew ? FileOpenMode.CreateNew : FileOpenMode.Existing, FileAccess.ReadWrite).Dispose();
                if (isNew)
                    undo.Push(() => File.Delete(file));
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new IOException($"the member could not write there: {failure.Message}. Name a new directory, or give this one to the member's user. Then repeat this command", failure);
        }
    }

    private static IEnumerable<string> ParentsOf(IEnumerable<string> paths) => paths.Select(static path => Path.GetDirectoryName(path)).OfType<string>().Distinct();

    public static bool IsMountPoint(string? directory) => directory is not null && directory != Path.GetPathRoot(directory) && ((IFileSystem)OsFileSystem.Instance).IsMountPoint(directory);

    /// <summary>Only such a directory is given to the service. One with other content belongs to somebody.</summary>
    private static bool IsFree(string directory) => Directory.Exists(directory)
        && Directory.EnumerateFileSystemEntries(directory, "*", new EnumerationOptions { AttributesToSkip = 0 }).All(static entry => Path.GetFileName(entry) is "lost+found" or "member");

    private static void Create(string directory, Stack<Action> undo)
    {
        if (Directory.Exists(directory))
            return;
        DurableDirectory.Create(OsFileSystem.Instance, directory);
        undo.Push(() => Directory.Delete(directory));
    }

    /// <summary>For a change that may be forbidden. A network file system may give root no rights, and a bucket may forbid deletions.</summary>
    public static bool Try(Action change)
    {
        try
        {
            change();
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private void TryToOwn(string directory)
    {
        if (account is null || !IsFree(directory))
            return;
        if (Posix.OwnerOf(directory) is var (user, group) && Try(() => account.Own(directory)))
            undo.Push(() => new ServiceAccount(user, group).Own(directory));
    }
}
