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
        if (!Uri.TryCreate(text, UriKind.Absolute, out Uri? url) || url.Fragment.Length > 0)
            throw Malformed();
        if (url.IsFile && url.Host.Length == 0 && url.Query.Length == 0)
            return new DirectoryStore(files, Uri.UnescapeDataString(url.AbsolutePath));
        if (url.Scheme != "s3" || url.Host.Length == 0 || url.UserInfo.Length > 0 || !url.IsDefaultPort)
            throw Malformed();
        const string Endpoint = "?endpoint=";
        if (url.Query.Length == 0)
            return new S3Store(url.Host, Uri.UnescapeDataString(url.AbsolutePath));
        return url.Query.StartsWith(Endpoint, StringComparison.Ordinal) && !url.Query.Contains('&', StringComparison.Ordinal)
            && Uri.TryCreate(Uri.UnescapeDataString(url.Query[Endpoint.Length..]), UriKind.Absolute, out Uri? endpoint) && endpoint is { Scheme: "http" or "https", UserInfo: "" }
                ? new S3Store(url.Host, Uri.UnescapeDataString(url.AbsolutePath), endpoint)
                : throw Malformed();
    }

    // The message does not contain the address, because any part of it might be a secret.
    private static FormatException Malformed() =>
        new("this is not the address of an archive: use file:///DIRECTORY or s3://BUCKET/PREFIX?endpoint=http://HOST:PORT. "
            + "Credentials and region belong in the AWS_* variables or in ~/.aws");
}
