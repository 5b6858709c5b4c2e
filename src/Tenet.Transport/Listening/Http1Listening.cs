using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Tenet.Transport.Tls;

namespace Tenet.Transport.Listening;

/// <summary>Makes Kestrel serve HTTP/1 at a port, and take the requests that Go's server takes (docs/spec/api.md, 5.1).</summary>
internal static class Http1Listening
{
    /// <summary>A longer head gets no length added.</summary>
    private const int HeadBytesMax = 8 * 1024;

    /// <summary>An application that reads the Host header must call <see cref="HostEncoding.Restore"/> first.</summary>
    public static void ListenForHttp1(this KestrelServerOptions kestrel, PortEndPoint port)
    {
        // This UTF-8 replaces bytes that it cannot decode, where Kestrel's own refuses the request.
        kestrel.RequestHeaderEncodingSelector = static name => name.Equals("Host", StringComparison.OrdinalIgnoreCase) ? HostEncoding.Instance : Encoding.UTF8;
        kestrel.AllowHostHeaderOverride = true;
        // Proxies that end TLS pass on the scheme that their caller used.
        kestrel.AllowAlternateSchemes = true;
        kestrel.Listen(port, listen =>
        {
            listen.Protocols = HttpProtocols.Http1;
            listen.EndTls();
            listen.Use(next => connection => AddLengthAsync(connection, next, kestrel.Limits.RequestHeadersTimeout));
        });
    }

    /// <summary>
    /// Kestrel refuses a POST or PUT of HTTP/1.0 without a length. For Go it has no body. If a connection begins with one, Kestrel gets that head with a
    /// length, and nothing after it. So no byte that follows can be taken for a request.
    /// </summary>
    private static async Task AddLengthAsync(ConnectionContext connection, ConnectionDelegate next, TimeSpan timeout)
    {
        IDuplexPipe pipes = connection.Transport;
        try
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(connection.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>().ConnectionClosedRequested);
            limit.CancelAfter(timeout);
            if (await ReadWithLengthAsync(pipes.Input, limit.Token) is { } head)
                connection.Transport = new Pipes(PipeReader.Create(new ReadOnlySequence<byte>(Encoding.Latin1.GetBytes(head))), pipes.Output);
        }
        catch (Exception gone) when (gone is IOException or OperationCanceledException)
        {
            return;
        }

        try
        {
            await next(connection);
        }
        finally
        {
            connection.Transport = pipes;
        }
    }

    /// <returns>The first head with a length added; null if it needs none. The input is not consumed.</returns>
    private static async Task<string?> ReadWithLengthAsync(PipeReader input, CancellationToken cancellation)
    {
        while (true)
        {
            ReadResult read = await input.ReadAsync(cancellation);
            string start = Encoding.Latin1.GetString(read.Buffer.Slice(0, Math.Min(read.Buffer.Length, HeadBytesMax)));
            if (IsDecided(start, out string? head) || read.IsCompleted || start.Length == HeadBytesMax)
            {
                input.AdvanceTo(read.Buffer.Start);
                return head;
            }

            input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
        }
    }

    private static bool IsDecided(string start, out string? head)
    {
        head = null;
        string[] lines = [.. start.Split('\n').SkipLast(1).Select(static line => line.TrimEnd('\r'))];
        if (lines.Length == 0)
            return !start.StartsWith('P');
        if (lines[0].Split(' ') is not ["POST" or "PUT", _, "HTTP/1.0"])
            return true;
        if (Array.IndexOf(lines, "") is not (> 0 and int end))
            return false;
        if (!lines[1..end].Any(static line => line.Split(':')[0].ToUpperInvariant() is "CONTENT-LENGTH" or "TRANSFER-ENCODING"))
            head = string.Join("\r\n", [.. lines[..end], "Content-Length: 0", "Connection: close", "", ""]);
        return true;
    }

    private sealed record Pipes(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
