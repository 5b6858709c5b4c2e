using System.Net;
using System.Text.Json;
using Tenet.WebConsole;

namespace Tenet.Ctl.Browsing;

/// <summary>Serves the console on a loopback address, and passes its calls on to the JSON gateway of the cluster.</summary>
internal sealed class ConsoleServer : IDisposable
{
    private readonly HttpListener _listener = new();
    private readonly IReadOnlyList<string> _endpoints;
    private readonly MemberCalls _calls;
    private readonly ConsoleSite _site;
    private readonly SampleRing _samples = new();

    /// <param name="url">The address to serve, which ends with a slash.</param>
    /// <param name="endpoints">The URLs of the cluster. The first one that answers gets a call.</param>
    /// <param name="calls">Connects to them.</param>
    /// <param name="mode">What the page may do.</param>
    public ConsoleServer(string url, IReadOnlyList<string> endpoints, MemberCalls calls, ConsoleMode mode)
    {
        _listener.Prefixes.Add(url);
        _listener.Prefixes.Add(url.Replace("127.0.0.1", "localhost", StringComparison.Ordinal));
        _endpoints = endpoints;
        _calls = calls;
        _site = new ConsoleSite(mode, static () => false);
    }

    /// <summary>Binds the address.</summary>
    /// <exception cref="HttpListenerException">It is in use.</exception>
    public void Start() => _listener.Start();

    /// <summary>Serves until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        using CancellationTokenRegistration stop = cancellation.Register(_listener.Stop);
        _ = SampleAsync(cancellation);
        while (!cancellation.IsCancellationRequested)
        {
            try
            {
                HttpListenerContext context = await _listener.GetContextAsync();
                _ = AnswerAsync(context, cancellation);
            }
            catch (Exception stopped) when (stopped is HttpListenerException or ObjectDisposedException)
            {
                // The browser has gone, or the server was stopped.
            }
        }
    }

    public void Dispose() => ((IDisposable)_listener).Dispose();

    private async Task AnswerAsync(HttpListenerContext context, CancellationToken cancellation)
    {
        HttpListenerRequest request = context.Request;
        try
        {
            string path = request.Url?.AbsolutePath ?? "";
            bool isFromPage = request.Headers[ConsoleSite.Header] is not null;
            ConsoleReply? reply = _site.Answer(new ConsoleRequest(request.HttpMethod, path, request.UserHostName, request.IsLocal)
            {
                Query = request.Url?.Query ?? "",
                Accept = request.Headers["Accept"] ?? "",
                IsFromPage = isFromPage,
            });
            if (reply is null && path == ConsoleSite.Samples)
                reply = new ConsoleReply(200, "application/json", _samples.ToJson(), IsGzip: false);
            if (reply is null && isFromPage && ConsoleFiles.Serves(request.HttpMethod, path))
                reply = await ConsoleFiles.ForTool.AnswerAsync(path, request.Url!.Query, request.InputStream, cancellation);
            string call = ConsoleSite.CallOf(path, out string member);
            if (reply is null && (!isFromPage || !call.StartsWith("/v3/", StringComparison.Ordinal)))
                reply = ConsoleReply.Text(404, "404 page not found");
            if (reply is not null)
                await SendAsync(context.Response, reply);
            else
                await PassOnAsync(context, call, member.Length == 0 ? _endpoints : await UrlsOfAsync(member, request.Headers["Authorization"] ?? "", cancellation), cancellation);
        }
        catch (Exception gone) when (gone is HttpListenerException or IOException or OperationCanceledException or ObjectDisposedException or HttpRequestException
            or InvalidOperationException or JsonException)
        {
            context.Response.Abort();
        }
    }

    private static async Task SendAsync(HttpListenerResponse response, ConsoleReply reply)
    {
        response.StatusCode = reply.Status;
        response.ContentType = reply.ContentType;
        if (reply.IsGzip)
            response.Headers["Content-Encoding"] = "gzip";
        foreach ((string name, string value) in ConsoleSite.Headers)
            response.Headers[name] = value;
        response.ContentLength64 = reply.Body.Length;
        await response.OutputStream.WriteAsync(reply.Body);
        response.Close();
    }

    /// <summary>Sends a call, and each part of the answer as soon as it is there: a watch has no end.</summary>
    private async Task PassOnAsync(HttpListenerContext context, string call, IReadOnlyList<string> urls, CancellationToken cancellation)
    {
        using MemoryStream body = new();
        await context.Request.InputStream.CopyToAsync(body, cancellation);
        (HttpResponseMessage? answer, string problem) = await _calls.OpenAsync(urls, call, body.ToArray(), context.Request.Headers["Authorization"] ?? "", cancellation);
        if (answer is null)
        {
            await SendAsync(context.Response, ConsoleReply.Refusal(503, 14, $"The cluster cannot be reached: {problem}"));
            return;
        }

        using (answer)
        {
            HttpListenerResponse response = context.Response;
            response.StatusCode = (int)answer.StatusCode;
            response.ContentType = "application/json";
            response.SendChunked = true;
            await using Stream parts = await answer.Content.ReadAsStreamAsync(cancellation);
            byte[] part = new byte[64 * 1024];
            for (int count = await parts.ReadAsync(part, cancellation); count > 0; count = await parts.ReadAsync(part, cancellation))
            {
                await response.OutputStream.WriteAsync(part.AsMemory(0, count), cancellation);
                await response.OutputStream.FlushAsync(cancellation);
            }

            response.Close();
        }
    }

    private async Task<IReadOnlyList<string>> UrlsOfAsync(string member, string token, CancellationToken cancellation)
    {
        ConsoleReply list = await _calls.SendAsync(_endpoints, "/v3/cluster/member/list", "{}"u8.ToArray(), token, cancellation);
        using JsonDocument json = JsonDocument.Parse(list.Body);
        if (!json.RootElement.TryGetProperty("members", out JsonElement members))
            return [];
        return [.. members.EnumerateArray().Where(one => one.GetProperty("ID").GetString() == member && one.TryGetProperty("clientURLs", out _))
            .SelectMany(static one => one.GetProperty("clientURLs").EnumerateArray()).Select(static url => url.GetString()!)];
    }

    private async Task SampleAsync(CancellationToken cancellation)
    {
        using PeriodicTimer timer = new(SampleRing.Interval);
        try
        {
            do
            {
                if (await _calls.ReadMetricsAsync(_endpoints, cancellation) is { } page)
                    _samples.Add(page, DateTimeOffset.UtcNow);
            }
            while (await timer.WaitForNextTickAsync(cancellation));
        }
        catch (OperationCanceledException)
        {
            // The command ends.
        }
    }
}
