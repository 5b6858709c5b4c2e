namespace Tenet.Foundation.Files;

/// <summary>The flags of open(2) and the error numbers that differ between Unix systems. Those in <see cref="Posix"/> are the same wherever they are used.</summary>
internal sealed record UnixNumbers(int Create, int Exclusive, int Truncate, int CloseOnExec, int WouldBlock, int NotSupported, int NoSuchCall, int QuotaExceeded)
{
    /// <summary>For every architecture that .NET runs on. O_DIRECTORY, O_NOFOLLOW and O_DIRECT are not like that: they differ between x86 and ARM.</summary>
    private static readonly UnixNumbers Linux = new(
        Create: 0x40, Exclusive: 0x80, Truncate: 0x200, CloseOnExec: 0x80000, WouldBlock: 11, NotSupported: 95, NoSuchCall: 38, QuotaExceeded: 122);

    private static readonly UnixNumbers Apple = new(
        Create: 0x200, Exclusive: 0x800, Truncate: 0x400, CloseOnExec: 0x1000000, WouldBlock: 35, NotSupported: 45, NoSuchCall: 78, QuotaExceeded: 69);

    /// <summary>Those of this system; null on Windows, and on a Unix that is not listed.</summary>
    public static UnixNumbers? Known { get; } = Choose();

    /// <summary>Another system's numbers must not stand in: Apple's flag that creates a file is Linux's flag that empties it.</summary>
    public static UnixNumbers Here => Known ?? throw new PlatformNotSupportedException("Tenet does not know how to open a file on this system. Use Linux, macOS or Windows.");

    private static UnixNumbers? Choose()
    {
        if (OperatingSystem.IsLinux() || OperatingSystem.IsAndroid())
            return Linux;
        if (OperatingSystem.IsMacOS() || OperatingSystem.IsIOS() || OperatingSystem.IsTvOS())
            return Apple;
        return OperatingSystem.IsFreeBSD() ? Apple with { CloseOnExec = 0x100000 } : null;
    }
}
