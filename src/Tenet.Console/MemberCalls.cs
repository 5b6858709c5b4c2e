using System.Collections.Concurrent;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Net.Sockets;
using Tenet.Foundation.Certificates;
using Tenet.Foundation.Net;

namespace Tenet.WebConsole;

/// <summary>Calls members over HTTP: for the page, which may not call other members directly, and for the charts.</summary>
/// <param name="outgoing">Opens the connections.</param>
/// <param name="tls">Gives the options of TLS for a host; null for those of the system.</param>
internal sealed class MemberCalls(Outgoing outgoing, Func<string, SslClientAuthenticationOptions?> tls) : IDisposable
{
    private static readonly TimeSpan ConnectTime = TimeSpan.FromSeconds(3);

    private readonly ConcurrentDictionary<string, HttpMessageInvoker> _hosts = new(StringComparer.Ordinal);

    /// <summary>Sends a call to the first URL that answers, and waits for the whole answer.</summary>
    /// <param name="urls">The client URLs of a member, or of several.</param>
    /// <param name="path">The path, which begins with <c>/v3/</c>.</param>
    /// <param name="body">The request as JSON.</param>
    /// <param name="token">The Authorization header; empty for none.</param>
    /// <param name="cancellation">Cancelled when the page has disconnected.</param>
    public async Task<ConsoleReply> SendAsync(IReadOnlyList<string> urls, string path, ReadOnlyMemory<byte> body, string token, CancellationToken cancellation)
    {
        (HttpResponseMessage? answer, string problem) = await OpenAsync(urls, path, body, token, cancellation);
        if (answer is null)
            return ConsoleReply.Refusal(503, 14, $"The member cannot be reached: {problem}");
        using (answer)
        {
            return await ReadAsync(answer, cancellation) is { } whole
                ? new ConsoleReply((int)answer.StatusCode, "application/json", whole, IsGzip: false)
                : ConsoleReply.Refusal(503, 14, "The connection broke while the member answered.");
        }
    }

    /// <summary>Reads the metrics of the first URL that answers; null if none does.</summary>
    public async Task<byte[]?> ReadMetricsAsync(IReadOnlyList<string> urls, CancellationToken cancellation)
    {
        foreach (string url in urls)
        {
            using HttpRequestMessage request = new(HttpMethod.Get, url.TrimEnd('/') + "/metrics");
            using HttpResponseMessage? answer = (await TryAsync(request, cancellation)).Answer;
            if (answer is { IsSuccessStatusCode: true } && await ReadAsync(answer, cancellation) is { } page)
                return page;
        }

        return null;
    }

    public void Dispose()
    {
        foreach (HttpMessageInvoker host in _hosts.Values)
            host.Dispose();
    }

    /// <summary>Sends a call to the first URL that answers; the response is null if none does. A call that may have been carried out is not sent again.</summary>
    private async Task<(HttpResponseMessage? Answer, string Problem)> OpenAsync(
        IReadOnlyList<string> urls, string path, ReadOnlyMemory<byte> body, string token, CancellationToken cancellation)
    {
        string problem = "it has no URL for clients";
        foreach (string url in urls)
        {
            // With a User-Agent, the other member could take the caller for the user of this member's certificate.
            using HttpRequestMessage request = new(HttpMethod.Post, url.TrimEnd('/') + path) { Content = new ReadOnlyMemoryContent(body) };
            request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/json");
            if (token.Length > 0)
                request.Headers.TryAddWithoutValidation("Authorization", token);
            (HttpResponseMessage? answer, problem, bool wasSent) = await TryAsync(request, cancellation);
            if (answer is not null)
                return (answer, "");
            if (wasSent && !ConsoleSite.IsRead(path))
                return (null, $"the connection broke, and the request may have been carried out ({problem})");
        }

        return (null, problem);
    }

    /// <summary>The whole answer; null if the connection breaks before its end.</summary>
    private static async Task<byte[]?> ReadAsync(HttpResponseMessage answer, CancellationToken cancellation)
    {
        try
        {
            return await answer.Content.ReadAsByteArrayAsync(cancellation);
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException)
        {
            return null;
        }
    }

    private async Task<(HttpResponseMessage? Answer, string Problem, bool WasSent)> TryAsync(HttpRequestMessage request, CancellationToken cancellation)
    {
        string name = request.RequestUri!.IdnHost;
        try
        {
            if (request.RequestUri.Scheme == Uri.UriSchemeHttps)
                OpenSsl.Require("TLS");
            return (await _hosts.GetOrAdd(name, Connect).SendAsync(request, cancellation), "", true);
        }
        catch (Exception failure) when (failure is HttpRequestException or SocketException or IOException or NotSupportedException)
        {
            // Certificates may have been renewed: the next call reads them again.
            _hosts.TryRemove(name, out _);
            bool wasSent = failure is IOException
                or HttpRequestException { HttpRequestError: not (HttpRequestError.NameResolutionError or HttpRequestError.ConnectionError or HttpRequestError.SecureConnectionError) };
            return (null, FailedCall.Describe(failure, request.RequestUri.OriginalString), wasSent);
        }
        catch (OperationCanceledException failure) when (!cancellation.IsCancellationRequested)
        {
            return (null, FailedCall.Describe(failure, request.RequestUri.OriginalString), false);
        }
    }

    private HttpMessageInvoker Connect(string host)
    {
        SocketsHttpHandler handler = outgoing.Handler(OpenSsl.IsMissing ? null : tls(host));
        handler.ConnectTimeout = ConnectTime;
        return new HttpMessageInvoker(handler);
    }
}
