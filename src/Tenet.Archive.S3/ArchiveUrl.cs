using Tenet.Foundation.Files;

namespace Tenet.Archive;

/// <summary>The address of an archive, as flags have it.</summary>
public static class ArchiveUrl
{
    /// <summary>
    /// Opens the store at <c>file:///directory</c> or <c>s3://bucket/prefix</c>; with <c>?endpoint=http://host:port</c> in a store that is
    /// compatible with Amazon's.
    /// </summary>
    /// <exception cref="FormatException">It is no such address.</exception>
    public static IArchiveStore Open(string text, IFileSystem files)
    {
        if (!Uri.TryCreate(text, UriKind.Absolute, out Uri? url) || url.Fragment.Length > 0)
            throw Malformed();
        if (url.IsFile && url.Host.Length == 0 && url.Query.Length == 0)
            return new DirectoryStore(files, Uri.UnescapeDataString(url.AbsolutePath));
        if (url.Scheme != "s3" || url.Host.Length == 0 || url.UserInfo.Length > 0)
            throw Malformed();
        const string Endpoint = "?endpoint=";
        if (url.Query.Length == 0)
            return new S3Store(url.Host, Uri.UnescapeDataString(url.AbsolutePath));
        return url.Query.StartsWith(Endpoint, StringComparison.Ordinal) && !url.Query.Contains('&', StringComparison.Ordinal)
            && Uri.TryCreate(Uri.UnescapeDataString(url.Query[Endpoint.Length..]), UriKind.Absolute, out Uri? endpoint) && endpoint is { Scheme: "http" or "https", UserInfo: "" }
                ? new S3Store(url.Host, Uri.UnescapeDataString(url.AbsolutePath), endpoint)
                : throw Malformed();
    }

    // The address is not repeated, because any part of it might be a secret.
    private static FormatException Malformed() =>
        new("this is not the address of an archive: use file:///DIRECTORY or s3://BUCKET/PREFIX?endpoint=http://HOST:PORT. "
            + "Credentials and region belong in the AWS_* variables or in ~/.aws");
}
