using Tenet.Foundation.Files;

namespace Tenet.Archive;

/// <summary>Parses the URL of an archive, as given in flags.</summary>
public static class ArchiveUrl
{
    /// <summary>
    /// Opens the store at <c>file:///directory</c> or <c>s3://bucket/prefix</c>. Add <c>?endpoint=http://host:port</c> for an S3-compatible store.
    /// </summary>
    /// <exception cref="FormatException">The URL is malformed.</exception>
    public static IArchiveStore Open(string text, IFileSystem files)
    {
        ArchiveAddress address = ArchiveAddress.Parse(text);
        return address.Bucket is null ? new DirectoryStore(files, address.Path) : new S3Store(address.Bucket, address.Path, address.Endpoint);
    }
}
