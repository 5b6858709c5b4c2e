using Tenet.Archive;
using Tenet.Foundation.Files;
using Tenet.Hosting.Settings;

namespace Tenet.Hosting.Services;

/// <summary>The archive of a member in a host. The store for S3 is found by name, so that only applications that use it carry the AWS SDK.</summary>
internal static class ServerArchive
{
    /// <exception cref="FlagsRefusedException">The address is malformed, or its package is missing.</exception>
    public static void Check(FlagValues flags)
    {
        if (FlagOptions.Archive(flags) is { Bucket: not null } && FindS3() is null)
            throw new FlagsRefusedException("--backup-url names a bucket; add the package Tenet.Archive.S3 to the application");
    }

    /// <summary>Creates the store, which connects at its first use; null if there is no archive.</summary>
    /// <exception cref="IOException">The settings of the AWS SDK are incomplete.</exception>
    public static IArchiveStore? Store(FlagValues flags) => FlagOptions.Archive(flags) switch
    {
        null => null,
        { Bucket: null } address => new DirectoryStore(OsFileSystem.Instance, address.Path),
        _ => FindS3()!(flags.Text("backup-url"), OsFileSystem.Instance),
    };

    /// <summary>The names are constants, so that trimming keeps the method.</summary>
    private static Func<string, IFileSystem, IArchiveStore>? FindS3() =>
        Type.GetType("Tenet.Archive.ArchiveUrl, Tenet.Archive.S3")?.GetMethod("Open")?.CreateDelegate<Func<string, IFileSystem, IArchiveStore>>();
}
