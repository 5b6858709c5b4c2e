using Tenet.CommandLine;
using Tenet.Foundation.Files;
using Tenet.Server;

namespace Tenet.App.Machines;

/// <summary>Lets one process at a time run on a machine's files. A port proves nothing here, because each container has its own.</summary>
internal static class MachineLock
{
    /// <summary>A command may be looking at the lock, or the last process may still be ending.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(2);

    /// <summary>True if a member runs on these files. It writes nothing.</summary>
    public static bool IsHeld(string pkiDirectory) => IsLocked(Path.Combine(pkiDirectory, MachineLayout.Lock));

    /// <summary>Comes before the process writes anything. An older version has locked only its database.</summary>
    /// <returns>The lock; null if its file cannot be made, as on a full disk. The database's own lock then still guards the data.</returns>
    /// <exception cref="IOException">Another process runs on these files, or they are half switched.</exception>
    public static IDisposable? Take(string pkiDirectory, MemberOptions member)
    {
        IFile? file = null;
        bool TryToTake() => !IsLocked(member.BackendPath) && (file ??= Open(Path.Combine(pkiDirectory, MachineLayout.Lock)))?.TryLock(FileLockKind.Flock) != false;
        bool isTaken = SpinWait.SpinUntil(TryToTake, WaitMax);
        if (isTaken && !Directory.Exists(Path.Combine(pkiDirectory, MachineLayout.Switch)))
            return file;
        file?.Dispose();
        throw new IOException(isTaken
            ? "'tenet init' or 'tenet join' has not finished changing this machine's files. Repeat that command"
            : $"another process runs on {pkiDirectory} and {member.DataDirectory}, perhaps in another container. Stop one of the two");
    }

    public static bool IsLocked(string path)
    {
        using IFile? file = File.Exists(path) ? OsFileSystem.Instance.Open(path, FileOpenMode.Existing, FileAccess.Read) : null;
        return file?.TryLock(FileLockKind.Flock, exclusive: false) == false;
    }

    private static IFile? Open(string path)
    {
        try
        {
            return OsFileSystem.Instance.Open(path, FileOpenMode.OpenOrCreate, FileAccess.ReadWrite);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
