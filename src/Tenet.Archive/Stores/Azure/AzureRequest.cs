using System.Globalization;
using System.Net.Http.Headers;

namespace Tenet.Archive;

/// <summary>A call of the Blob service, from which each attempt makes its own message.</summary>
/// <param name="Method">The HTTP method.</param>
/// <param name="Blob">The name in the container; null for the container itself.</param>
internal sealed record AzureRequest(HttpMethod Method, string? Blob)
{
    /// <summary>It has bearer tokens, names the directories in a listing, and encodes odd names there.</summary>
    private const string Version = "2021-12-02";

    /// <summary>The parameters, with names in lower case. The signature needs them in this order.</summary>
    public SortedDictionary<string, string> Query { get; } = new(StringComparer.Ordinal);

    public ArraySegment<byte>? Content { get; init; }

    public string? BlobType { get; init; }

    /// <summary>The first byte that a download wants.</summary>
    public long From { get; init; }

    /// <summary>The message, without credentials.</summary>
    public HttpRequestMessage ToMessage(Uri endpoint, string container)
    {
        string path = Blob is null ? "" : "/" + string.Join('/', Blob.Split('/').Select(static part => Uri.EscapeDataString(part)));
        string query = string.Join('&', Query.Select(static pair => $"{pair.Key}={Uri.EscapeDataString(pair.Value)}"));
        HttpRequestMessage message = new(Method, $"{endpoint.GetLeftPart(UriPartial.Path).TrimEnd('/')}/{container}{path}{(query.Length > 0 ? "?" : "")}{query}");
        message.Headers.Add("x-ms-date", DateTimeOffset.UtcNow.ToString("R", CultureInfo.InvariantCulture));
        message.Headers.Add("x-ms-version", Version);
        if (BlobType is not null)
            message.Headers.Add("x-ms-blob-type", BlobType);
        if (From > 0)
            message.Headers.Range = new RangeHeaderValue(From, null);
        if (Content is { } content)
            message.Content = new ByteArrayContent(content.Array!, content.Offset, content.Count);
        return message;
    }
}
