using System.Net;
using Tenet.WebConsole;

namespace Tenet.Ctl.Browsing;

/// <summary>Serves the console on a loopback address, and passes its calls on to the cluster.</summary>
internal sealed class ConsoleServer : IDisposable
{
    private readonly HttpListener _listener = new();
    private readonly ConsoleCluster _cluster;
    private readonly Func<CancellationToken, Task<byte[]?>> _readMetrics;
    private readonly ConsoleSite _site;
    private readonly SampleRing _samples = new();
    private readonly ConsoleSecret _secret;

    /// <param name="url">The address to serve, which ends with a slash.</param>
    /// <param name="secret">What each request must know.</param>
    /// <param name="cluster">The cluster.</param>
    /// <param name="readMetrics">Gets a member's metrics for the charts; null if none answers.</param>
    /// <param name="mode">What the page may do.</param>
    public ConsoleServer(string url, ConsoleSecret secret, ConsoleCluster cluster, Func<CancellationToken, Task<byte[]?>> readMetrics, ConsoleMode mode)
    {
        _listener.Prefixes.Add(url);
        _listener.Prefixes.Add(url.Replace("127.0.0.1", "localhost", StringComparison.Ordinal));
        _cluster = cluster;
        _readMetrics = readMetrics;
        _site = new ConsoleSite(mode, static () => false);
        _secret = secret;
        PageUrl = url[..^1] + secret.Root;
    }

    /// <summary>The address to open.</summary>
    public string PageUrl { get; }

    /// <summary>Binds the address.</summary>
    /// <exception cref="HttpListenerException">It is in use.</exception>
    public void Start() => _listener.Start();

    /// <summary>Serves until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        // Not Stop: disposing a stopped listener binds its port again, which fails if another socket has it by then.
        using CancellationTokenRegistration stop = cancellation.Register(_listener.Close);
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
        try
        {
            if (await ReplyToAsync(context, cancellation) is { } reply)
                await SendAsync(context.Response, reply);
        }
        catch (Exception gone) when (gone is HttpListenerException or IOException or OperationCanceledException or InvalidOperationException or FormatException)
        {
            context.Response.Abort();
        }
    }

    /// <returns>Null if the answer was a stream, and has been sent.</returns>
    private async Task<ConsoleReply?> ReplyToAsync(HttpListenerContext context, CancellationToken cancellation)
    {
        HttpListenerRequest request = context.Request;
        if (_secret.Strip(request.Url?.AbsolutePath ?? "") is not { } path)
            return Refuse(context, "Open the whole address that \"tenetctl console\" has printed.");
        if (IsForeign(request))
            return Refuse(context, "Pages of other sites may not use this console.");
        bool isFromPage = request.Headers[ConsoleSite.Header] is not null;
        ConsoleRequest asked = new(request.HttpMethod, path, request.UserHostName, request.IsLocal)
        {
            Query = request.Url?.Query ?? "",
            Accept = request.Headers["Accept"] ?? "",
            IsFromPage = isFromPage,
        };
        if (_site.Answer(asked) is { } reply)
            return reply;
        if (!isFromPage)
            return ConsoleReply.Text(404, "404 page not found");
        if (ConsoleFiles.Serves(request.HttpMethod, path))
            return ConsoleFiles.ForTool.RefuseLength(request.ContentLength64) ?? await ConsoleFiles.ForTool.AnswerAsync(path, asked.Query, request.InputStream, cancellation);
        ClusterCalls calls = _cluster.As(request.Headers["Authorization"] ?? "");
        return path switch
        {
            ConsoleSite.Samples => new ConsoleReply(200, "application/json", _samples.ToJson(), IsGzip: false),
            ConsoleAbout.Path => ConsoleAbout.Reply(_cluster.Name, "tenetctl", _cluster.User ?? ""),
            ConsoleVerdict.Path => ConsoleVerdict.Reply(await ReadSurveyAsync(request, cancellation)),
            _ when ConsoleUndo.Serves(request.HttpMethod, path) => await UndoAsync(context, path, calls, cancellation),
            _ => await PageGateway.AnswerAsync(context, path, calls, cancellation),
        };
    }

    /// <returns>Null if it is too large.</returns>
    private static async Task<byte[]?> ReadSurveyAsync(HttpListenerRequest request, CancellationToken cancellation)
    {
        byte[] body = new byte[256 * 1024];
        int length = await request.InputStream.ReadAtLeastAsync(body, body.Length, throwOnEndOfStream: false, cancellation);
        return length < body.Length ? body[..length] : null;
    }

    private static async Task<ConsoleReply?> UndoAsync(HttpListenerContext context, string path, ClusterCalls calls, CancellationToken cancellation)
    {
        if (ConsoleUndo.ForTool.RefuseLength(context.Request.ContentLength64) is { } refusal)
            return refusal;
        HttpListenerResponse response = context.Response;
        (response.ContentType, response.SendChunked) = ("application/json", true);
        foreach ((string name, string value) in ConsoleSite.Headers)
            response.Headers[name] = value;
        await ConsoleUndo.ForTool.AnswerAsync(path, context.Request.InputStream, response.OutputStream, calls.Invoker, calls.Options, cancellation);
        response.Close();
        return null;
    }

    /// <summary>Behind a reverse proxy, the page's own origin differs from the Host. Browsers then vouch for it in a header that no script can set.</summary>
    private static bool IsForeign(HttpListenerRequest request) =>
        request.Headers["Origin"] is { } origin && origin != $"http://{request.UserHostName}" && request.Headers["Sec-Fetch-Site"] != "same-origin";

    /// <summary>Closes the connection too, so that the body is never read.</summary>
    private static ConsoleReply Refuse(HttpListenerContext context, string advice)
    {
        context.Response.KeepAlive = false;
        return ConsoleReply.Text(403, advice);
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

    private async Task SampleAsync(CancellationToken cancellation)
    {
        using PeriodicTimer timer = new(SampleRing.Interval);
        try
        {
            do
            {
                if (await _readMetrics(cancellation) is { } page)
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
