using Tenet.Foundation.Files;

namespace Tenet.Archive;

/// <summary>Parses the URL of an archive, as given in flags.</summary>
public static class ArchiveUrl
{
    /// <summary>
    /// Opens the store at <c>file:///directory</c>, <c>s3://bucket/prefix</c> or <c>azblob://container/prefix?account=name</c>. Add
    /// <c>?endpoint=http://host:port</c> for an S3-compatible store.
    /// </summary>
    /// <exception cref="FormatException">The URL is malformed.</exception>
    public static IArchiveStore Open(string text, IFileSystem files) =>
        ArchiveAddress.Parse(text).Open(files, static address => new S3Store(address.Bucket, address.Prefix, address.Endpoint));
}
