using System.Globalization;
using System.Runtime.InteropServices;

namespace Tenet.App.Setup;

/// <summary>A Unix user with its group, usually that of the service.</summary>
internal sealed partial class ServiceAccount(uint user, uint group)
{
    private const uint Root = 0;

    /// <summary>Finds a user by its name or number, as systemd does.</summary>
    /// <exception cref="IOException">There is no such user.</exception>
    public static ServiceAccount Of(string name)
    {
        // On Linux, struct passwd begins with two pointers, and the two IDs follow.
        nint entry = uint.TryParse(name, CultureInfo.InvariantCulture, out uint number) ? getpwuid(number) : getpwnam(name);
        return entry == 0
            ? throw new IOException($"the service's user {name} does not exist. Create it, or install the package again")
            : new((uint)Marshal.ReadInt32(entry, 2 * nint.Size), (uint)Marshal.ReadInt32(entry, (2 * nint.Size) + sizeof(uint)));
    }

    public void Own(string path) => Check(chown(path, user, group), path);

    /// <summary>Lets the service read a file that stays root's.</summary>
    public void Share(string path) => Check(chown(path, Root, group), path);

    /// <summary>
    /// Runs a step with this user's rights, in the whole process. Its files then belong to the service, and root writes nothing into directories
    /// that the service controls. The step keeps the command's variables and mounts, so it does not show what the service can do.
    /// </summary>
    public async Task RunAsync(Func<Task> step)
    {
        Check(setegid(group), "setegid");
        Check(seteuid(user), "seteuid");
        try
        {
            await step();
        }
        finally
        {
            Check(seteuid(Root), "seteuid");
            Check(setegid(Root), "setegid");
        }
    }

    private static void Check(int result, string what)
    {
        if (result != 0)
            throw new IOException($"{what}: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int chown(string path, uint owner, uint group);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint getpwnam(string name);

    [LibraryImport("libc")]
    private static partial nint getpwuid(uint user);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int seteuid(uint user);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int setegid(uint group);
}
