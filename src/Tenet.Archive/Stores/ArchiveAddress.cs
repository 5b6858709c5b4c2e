using Tenet.Foundation.Files;

namespace Tenet.Archive;

/// <summary>The parts of an archive's URL. It can be checked without the package for S3, and without opening a store.</summary>
internal abstract record ArchiveAddress
{
    /// <summary>The forms of the URL, for help texts and errors.</summary>
    public const string Forms = "file:///DIRECTORY, s3://BUCKET/PREFIX or azblob://CONTAINER/PREFIX?account=NAME";

    /// <exception cref="FormatException">The URL is malformed.</exception>
    public static ArchiveAddress Parse(string text)
    {
        if (!Uri.TryCreate(text, UriKind.Absolute, out Uri? url) || url.Fragment.Length > 0)
            throw Malformed();
        string path = Uri.UnescapeDataString(url.AbsolutePath);
        if (url.IsFile && url.Host.Length == 0 && url.Query.Length == 0)
            return new InDirectory(path);
        if (url.Host.Length == 0 || url.UserInfo.Length > 0 || !url.IsDefaultPort)
            throw Malformed();
        Dictionary<string, string> query = QueryOf(url);
        Uri? endpoint = query.Remove("endpoint", out string? given) ? EndpointOf(given) ?? throw Malformed("The endpoint must begin with http:// or https://, and have no user") : null;
        return url.Scheme switch
        {
            "s3" => query.Count == 0 ? new InS3(url.Host, path, endpoint) : throw Malformed("The query may have only endpoint"),
            "azblob" => ContainerOf(url.Host, path, query, endpoint),
            _ => throw Malformed(),
        };
    }

    /// <summary>Null unless the text is an http or https URL without a user.</summary>
    public static Uri? EndpointOf(string text) => Uri.TryCreate(text, UriKind.Absolute, out Uri? url) && url is { Scheme: "http" or "https", UserInfo: "" } ? url : null;

    /// <summary>Creates the store, which connects at its first use.</summary>
    /// <param name="files">The file system of a directory.</param>
    /// <param name="openS3">Creates a store in S3, whose package this one does not know.</param>
    public IArchiveStore Open(IFileSystem files, Func<InS3, IArchiveStore> openS3) => this switch
    {
        InDirectory directory => new DirectoryStore(files, directory.Path),
        InAzure container => new AzureStore(container),
        _ => openS3((InS3)this),
    };

    private static Dictionary<string, string> QueryOf(Uri url)
    {
        Dictionary<string, string> query = [];
        foreach (string pair in url.Query.Length == 0 ? [] : url.Query[1..].Split('&'))
        {
            if (pair.Split('=', 2) is not [var name, var value] || !query.TryAdd(name, Uri.UnescapeDataString(value)))
                throw Malformed();
        }

        return query;
    }

    private static InAzure ContainerOf(string container, string prefix, Dictionary<string, string> query, Uri? endpoint)
    {
        // A query of the endpoint would be a SAS, and the URL is no place for a secret.
        query.Remove("account", out string? account);
        if (query.Count > 0 || endpoint is { Query.Length: > 0 })
            throw Malformed("The query may have only account and endpoint");
        return account is null || InAzure.IsAccount(account) ? new InAzure(container, prefix, account, endpoint) : throw Malformed("The account has 3 to 24 small letters and digits");
    }

    // The message does not contain the address, because any part of it might be a secret.
    private static FormatException Malformed(string rule = "Another server than Amazon's or Azure's takes endpoint=http://HOST:PORT in the query") =>
        new($"this is not the address of an archive: use {Forms}. {rule}. Credentials and region belong in the AWS_* or AZURE_* variables, or in ~/.aws");

    internal sealed record InDirectory(string Path) : ArchiveAddress;

    /// <param name="Bucket">The bucket.</param>
    /// <param name="Prefix">The prefix in the bucket.</param>
    /// <param name="Endpoint">The address of a store that is not Amazon's.</param>
    internal sealed record InS3(string Bucket, string Prefix, Uri? Endpoint) : ArchiveAddress;

    /// <param name="Container">The container.</param>
    /// <param name="Prefix">The prefix in the container.</param>
    /// <param name="Account">The storage account; null for that of the endpoint or of the variables.</param>
    /// <param name="Endpoint">The account's blob endpoint, if it is not in Azure's public cloud.</param>
    internal sealed record InAzure(string Container, string Prefix, string? Account, Uri? Endpoint) : ArchiveAddress
    {
        /// <summary>Azure's rule for the name. It becomes a part of the host name to which credentials are sent.</summary>
        public static bool IsAccount(string name) => name.Length is >= 3 and <= 24 && name.All(static letter => char.IsAsciiLetterLower(letter) || char.IsAsciiDigit(letter));
    }
}
