using Tenet.Archive;
using Tenet.Foundation.Files;

namespace Tenet.Hosting;

/// <summary>Makes the store of <see cref="TenetOptions.Archive"/> from a URL.</summary>
public static class TenetArchive
{
    /// <summary>The store for S3 is found by name, so that only applications that use it carry the AWS SDK. The names are constants, so trimming keeps it.</summary>
    private static Func<string, IFileSystem, IArchiveStore>? S3 =>
        Type.GetType("Tenet.Archive.ArchiveUrl, Tenet.Archive.S3")?.GetMethod("Open")?.CreateDelegate<Func<string, IFileSystem, IArchiveStore>>();

    /// <summary>
    /// Creates the store at a URL of <c>--backup-url</c>: <c>file:///directory</c>, <c>azblob://container/prefix?account=name</c>, or <c>s3://bucket/prefix</c>
    /// with the package Tenet.Archive.S3. It connects at its first use.
    /// </summary>
    /// <exception cref="FormatException">The URL is malformed.</exception>
    /// <exception cref="NotSupportedException">It names a bucket, and the application lacks the package.</exception>
    /// <exception cref="IOException">OpenSSL is missing, or the settings of the AWS SDK are incomplete.</exception>
    public static IArchiveStore Open(string url) => ArchiveAddress.Parse(url).Open(
        OsFileSystem.Instance,
        _ => S3?.Invoke(url, OsFileSystem.Instance) ?? throw new NotSupportedException("the URL names a bucket; add the package Tenet.Archive.S3 to the application"));

    /// <summary>True if the application has the package for S3.</summary>
    internal static bool HasS3() => S3 is not null;
}
