using System.Runtime.InteropServices;

namespace Tenet.Foundation.Processes;

/// <summary>
/// The limit of open files. Shells, systemd and containerd set the soft limit to 1,024, for old programs that use <c>select</c>. They expect
/// all others to raise it, as Go's runtime does for etcd.
/// </summary>
internal static partial class OpenFileLimit
{
    /// <summary>What stands for an unlimited hard limit. It is Linux's default ceiling, <c>fs.nr_open</c>.</summary>
    private const ulong Unlimited = 1 << 20;

    private static readonly Lock s_lock = new();

    /// <summary>The soft limit before <see cref="Raise"/>; null if that has changed nothing.</summary>
    private static ulong? s_inherited;

    /// <summary>The soft limit; null if the system has none. It can change at any time (<c>prlimit</c>).</summary>
    public static ulong? Current => Read()?.Soft;

    private static int Resource => OperatingSystem.IsLinux() ? 7 : 8;

    /// <summary>Raises the soft limit as far as the system allows. Only for Tenet's own programs: a guest leaves its host's limit alone.</summary>
    public static void Raise()
    {
        if (Read() is { } limits && Highest(limits.Hard, OperatingSystem.IsMacOS() ? MacCeiling() : null) is var highest && highest > limits.Soft && TrySetSoft(highest))
            s_inherited = limits.Soft;
    }

    /// <summary>
    /// Starts a user's command with the soft limit that this process has inherited, because the command may use <c>select</c>. .NET runs no code
    /// between fork and exec, so this process has that limit meanwhile. A server must therefore not call this.
    /// </summary>
    public static T WithInherited<T>(Func<T> start)
    {
        lock (s_lock)
        {
            if (s_inherited is not { } inherited || Current is not { } raised || !TrySetSoft(inherited))
                return start();
            try
            {
                return start();
            }
            finally
            {
                TrySetSoft(raised);
            }
        }
    }

    /// <summary>The highest soft limit that takes effect.</summary>
    /// <param name="hard">The hard limit. Linux and macOS write "unlimited" as different numbers, both beyond those of descriptors.</param>
    /// <param name="ceiling">What the kernel gives a process whatever its limits say; null if that is not known.</param>
    public static ulong Highest(ulong hard, ulong? ceiling) => Math.Min(hard, ceiling ?? (hard > int.MaxValue ? Unlimited : hard));

    private static Limits? Read() => !OperatingSystem.IsWindows() && getrlimit(Resource, out Limits limits) == 0 ? limits : null;

    private static bool TrySetSoft(ulong soft) => Read() is { } limits && setrlimit(Resource, limits with { Soft = (nuint)soft }) == 0;

    /// <summary>macOS's hard limit is usually unlimited. It refuses a soft limit above this number, or accepts it without effect.</summary>
    private static unsafe ulong? MacCeiling()
    {
        if (!NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "sysctlbyname", out nint address))
            return null;
        int files = 0;
        nuint size = sizeof(int);
        fixed (byte* name = "kern.maxfilesperproc\0"u8)
            return ((delegate* unmanaged<byte*, int*, nuint*, void*, nuint, int>)address)(name, &files, &size, null, 0) == 0 && files > 0 ? (ulong)files : null;
    }

    [LibraryImport("libc")]
    private static partial int getrlimit(int resource, out Limits limits);

    [LibraryImport("libc")]
    private static partial int setrlimit(int resource, in Limits limits);

    /// <summary>musl writes 16 bytes also on a machine of 32 bits.</summary>
    [StructLayout(LayoutKind.Sequential, Size = 16)]
    private struct Limits
    {
        public nuint Soft;
        public nuint Hard;
    }
}
