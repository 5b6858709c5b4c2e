namespace Tenet.Archive;

/// <summary>The parts of an archive's URL. It can be checked without the package for S3, and without opening a store.</summary>
/// <param name="Bucket">The bucket; null for a directory.</param>
/// <param name="Path">The directory, or the prefix in the bucket.</param>
/// <param name="Endpoint">The address of a store that is not Amazon's.</param>
internal sealed record ArchiveAddress(string? Bucket, string Path, Uri? Endpoint = null)
{
    /// <exception cref="FormatException">The URL is malformed.</exception>
    public static ArchiveAddress Parse(string text)
    {
        if (!Uri.TryCreate(text, UriKind.Absolute, out Uri? url) || url.Fragment.Length > 0)
            throw Malformed();
        if (url.IsFile && url.Host.Length == 0 && url.Query.Length == 0)
            return new(Bucket: null, Uri.UnescapeDataString(url.AbsolutePath));
        if (url.Scheme != "s3" || url.Host.Length == 0 || url.UserInfo.Length > 0 || !url.IsDefaultPort)
            throw Malformed();
        const string Query = "?endpoint=";
        if (url.Query.Length == 0)
            return new(url.Host, Uri.UnescapeDataString(url.AbsolutePath));
        return url.Query.StartsWith(Query, StringComparison.Ordinal) && !url.Query.Contains('&', StringComparison.Ordinal)
            && Uri.TryCreate(Uri.UnescapeDataString(url.Query[Query.Length..]), UriKind.Absolute, out Uri? endpoint) && endpoint is { Scheme: "http" or "https", UserInfo: "" }
                ? new(url.Host, Uri.UnescapeDataString(url.AbsolutePath), endpoint)
                : throw Malformed();
    }

    // The message does not contain the address, because any part of it might be a secret.
    private static FormatException Malformed() =>
        new("this is not the address of an archive: use file:///DIRECTORY or s3://BUCKET/PREFIX?endpoint=http://HOST:PORT. "
            + "Credentials and region belong in the AWS_* variables or in ~/.aws");
}
