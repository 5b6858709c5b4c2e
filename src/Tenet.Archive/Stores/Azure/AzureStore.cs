using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using Tenet.Foundation.Certificates;

namespace Tenet.Archive;

/// <summary>An archive in a container of Azure Blob Storage, by its REST calls.</summary>
/// <remarks>A request that stands still or fails in passing is repeated, and a download is resumed. Any number of threads may use a store at once.</remarks>
internal sealed class AzureStore : IArchiveStore, IDisposable
{
    private readonly AzureCalls _calls;
    private readonly string _prefix;

    /// <exception cref="IOException">OpenSSL is missing.</exception>
    public AzureStore(ArchiveAddress.InAzure address)
        : this(address, new StoreLimits(), Environment.GetEnvironmentVariable, ServerTrust.OfSystem)
    {
    }

    internal AzureStore(ArchiveAddress.InAzure address, StoreLimits limits, Func<string, string?> variables, Func<SslClientAuthenticationOptions> trust)
    {
        OpenSsl.Require("an archive in Azure");
        _prefix = address.Prefix.Trim('/') is { Length: > 0 } given ? given + "/" : "";
        Place = $"azblob://{address.Container}/{_prefix}";
        _calls = new AzureCalls(address, limits, new AzureVariables(variables), trust);
    }

    public string Place { get; }

    public IReadOnlyList<string> List(string prefix, CancellationToken cancellation) =>
        _calls.List(Place, _prefix, prefix, (marker, end) => AzureListing.ReadAsync(_calls, _prefix + prefix, marker, end), cancellation);

    public Stream Read(string name, CancellationToken cancellation) =>
        new ResumedObject(_calls, Place + name, (from, end) => DownloadAsync(name, from, end), cancellation).Open();

    public void Write(string name, Action<Stream> content, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(content);
        using AzureUpload upload = new(_calls, $"write {Place}{name}", _prefix + name, () => Read(name, cancellation), cancellation);
        upload.Send(content);
    }

    public void Delete(string name, CancellationToken cancellation)
    {
        try
        {
            _calls.Change($"delete {Place}{name}", new AzureRequest(HttpMethod.Delete, _prefix + name), cancellation);
        }
        catch (IOException failure) when (failure.InnerException is AzureRefusalException { IsMissingBlob: true })
        {
            // It may have gone by an attempt whose answer was lost.
        }
    }

    public void Dispose() => _calls.Dispose();

    private async Task<Download> DownloadAsync(string name, long from, CancellationToken end)
    {
        HttpResponseMessage response;
        try
        {
            response = await _calls.SendAsync(new AzureRequest(HttpMethod.Get, _prefix + name) { From = from }, end).ConfigureAwait(false);
        }
        catch (AzureRefusalException refusal) when (refusal.IsMissingBlob)
        {
            throw new FileNotFoundException($"{Place}{name} does not exist", refusal);
        }

        HttpContentHeaders headers = response.Content.Headers;
        string? range = response.StatusCode == HttpStatusCode.PartialContent ? $"{headers.ContentRange}" : null;
        Stream content = await response.Content.ReadAsStreamAsync(end).ConfigureAwait(false);
        return new Download(content, range, headers.ContentLength, AzureCalls.HeaderOf(response, "ETag"), headers.LastModified?.UtcDateTime, response.Dispose);
    }
}
