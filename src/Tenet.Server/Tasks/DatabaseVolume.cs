using Tenet.Foundation.Files;
using Tenet.State.Backends;

namespace Tenet.Server.Tasks;

/// <summary>The disk space that the upkeep and the forecast count on.</summary>
internal static class DatabaseVolume
{
    /// <summary>The space for writes and for the next segments of the WAL.</summary>
    public static long ReserveBytes(MemberEnvironment environment) => CopySpace.WriteReserve + 2 * environment.WalSegmentBytes;

    /// <summary>The free bytes beyond the reserve; null if the file system does not tell.</summary>
    public static long? SpareBytes(MemberEnvironment environment, Backend backend) =>
        environment.Files.FreeBytes(Path.GetDirectoryName(backend.Path)!) is { } free ? Math.Clamp(free - ReserveBytes(environment), 0, long.MaxValue / 2) : null;

    /// <summary>The size that the database's file can reach.</summary>
    public static long? FileBytesMax(MemberEnvironment environment, Backend backend) => backend.Size + SpareBytes(environment, backend);
}
