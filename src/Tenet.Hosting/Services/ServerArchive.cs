using Tenet.Archive;
using Tenet.Hosting.Settings;

namespace Tenet.Hosting.Services;

/// <summary>The archive of a member in a host.</summary>
internal static class ServerArchive
{
    /// <exception cref="FlagsRefusedException">The address is malformed, or its package is missing.</exception>
    public static void Check(FlagValues flags)
    {
        if (FlagOptions.Archive(flags) is ArchiveAddress.InS3 && !TenetArchive.HasS3())
            throw new FlagsRefusedException("--backup-url names a bucket; add the package Tenet.Archive.S3 to the application");
    }

    /// <summary>Creates the store, which connects at its first use; null if there is no archive.</summary>
    /// <exception cref="IOException">The settings of the AWS SDK are incomplete.</exception>
    public static IArchiveStore? Store(FlagValues flags) => FlagOptions.Archive(flags) is null ? null : TenetArchive.Open(flags.Text("backup-url"));
}
