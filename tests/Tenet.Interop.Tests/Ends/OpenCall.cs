using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Threading.Channels;
using Google.Protobuf;
using Tenet.Interop.Tests.Wire;

namespace Tenet.Interop.Tests.Ends;

/// <summary>A call under way, over gRPC or JSON, made by nothing but an HTTP client: what it says of the call's end is what the server said.</summary>
internal sealed class OpenCall : IDisposable
{
    public const string GoesOn = "goes on";
    public const string Closed = "connection closed";

    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(20);

    private readonly Channel<byte[]> _outgoing = Channel.CreateUnbounded<byte[]>();
    private readonly CancellationTokenSource _given = new();
    private readonly HttpClient _http;
    private readonly HttpRequestMessage _request;
    private readonly Task<HttpResponseMessage> _response;
    private readonly bool _json;
    private Stream? _body;
    private StreamReader? _lines;
    private string _lastLine = "";

    private OpenCall(int port, Way way, bool json, (string Name, string Value)[] headers)
    {
        _json = json;
        // What is not read of a response stays on its way.
        _http = new(new SocketsHttpHandler { UseProxy = false, InitialHttp2StreamWindowSize = 65_535 })
        {
            BaseAddress = new Uri($"http://127.0.0.1:{port}"),
            Timeout = Timeout.InfiniteTimeSpan,
        };
        _request = json
            ? new HttpRequestMessage(HttpMethod.Post, way.Json) { Content = new StringContent(JsonFormatter.Default.Format(way.JsonRequest)) }
            : GrpcClient.Request(way.Path, new QueuedContent(_outgoing.Reader));
        foreach ((string name, string value) in headers)
            _request.Headers.TryAddWithoutValidation(json && !name.StartsWith("grpc-", StringComparison.Ordinal) ? $"Grpc-Metadata-{name}" : name, value);
        _outgoing.Writer.TryWrite(GrpcClient.Frame(way.Request.ToByteArray()));
        if (!way.IsDuplex)
            _outgoing.Writer.Complete();
        _response = _http.SendAsync(_request, HttpCompletionOption.ResponseHeadersRead, _given.Token);
    }

    /// <summary>Calls, and waits until as many answers have come as come before the wait.</summary>
    public static async Task<OpenCall> StartAsync(int port, Way way, bool json = false, params (string Name, string Value)[] headers)
    {
        OpenCall call = new(port, way, json, headers);
        for (int i = 0; i < way.Answers; i++)
        {
            if (!await call.ReadAsync().WaitAsync(AnswerLimit))
                throw new InvalidOperationException($"{way} ended before it was under way: {await call.EndAsync(AnswerLimit)}");
        }

        return call;
    }

    /// <summary>Sends more bytes; whole frames or not.</summary>
    public void Send(byte[] bytes) => _outgoing.Writer.TryWrite(bytes);

    /// <summary>How the call ends: the code and the text, or what happened to the connection; <see cref="GoesOn"/> if nothing happens in time.</summary>
    public async Task<string> EndAsync(TimeSpan limit)
    {
        try
        {
            Task reading = ReadToEndAsync();
            if (await Task.WhenAny(reading, Task.Delay(limit)) != reading)
                return GoesOn;
            await reading;
            HttpResponseMessage response = await _response;
            if (_json)
                return JsonEnd(response);
            (int status, string text) = GrpcClient.StatusOf(response);
            return $"{status} {text}";
        }
        catch (Exception failure) when (failure is HttpRequestException or SocketException or IOException)
        {
            for (Exception? cause = failure; cause is not null; cause = cause.InnerException)
            {
                if (cause is HttpProtocolException { ErrorCode: > 0 } reset)
                    return $"reset {reset.ErrorCode}";
            }

            return Closed;
        }
    }

    /// <summary>Gives the call up.</summary>
    public void Dispose()
    {
        _outgoing.Writer.TryComplete();
        _given.Cancel();
        _http.Dispose();
        _request.Dispose();
        _given.Dispose();
    }

    private async Task ReadToEndAsync()
    {
        while (await ReadAsync())
        {
            // Answers are not what is asked about.
        }
    }

    /// <returns>Whether there was one more message.</returns>
    private async Task<bool> ReadAsync()
    {
        _body ??= await (await _response).Content.ReadAsStreamAsync();
        if (_json)
        {
            _lines ??= new StreamReader(_body);
            string? line = await _lines.ReadLineAsync();
            _lastLine = line ?? _lastLine;
            return line is not null;
        }

        byte[] prefix = new byte[5];
        if (await _body.ReadAtLeastAsync(prefix, prefix.Length, throwOnEndOfStream: false) == 0)
            return false;
        await _body.ReadExactlyAsync(new byte[BinaryPrimitives.ReadInt32BigEndian(prefix.AsSpan(1))]);
        return true;
    }

    /// <summary>A refusal is the whole body, or the last line of a stream.</summary>
    private string JsonEnd(HttpResponseMessage response)
    {
        string http = response.StatusCode == HttpStatusCode.OK ? "" : $"HTTP {(int)response.StatusCode} ";
        if (_lastLine.Length == 0)
            return $"{http}0 ";
        if (_lastLine[0] != '{')
            return $"{http}{_lastLine}";
        JsonElement last = JsonElement.Parse(_lastLine);
        if (last.TryGetProperty("error", out JsonElement error) && error.ValueKind == JsonValueKind.Object)
            last = error;
        return last.TryGetProperty("code", out JsonElement code) ? $"{http}{code} {(last.TryGetProperty("message", out JsonElement text) ? text.GetString() : "")}" : $"{http}0 ";
    }
}
