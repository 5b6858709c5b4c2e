using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Tenet.TestSupport.S3;

/// <summary>One bucket with Object Lock and a token service, on loopback. It checks no signatures. Each connection has a thread.</summary>
[SuppressMessage("Security", "CA5351", Justification = "S3 prescribes MD5.")]
internal sealed class FakeS3 : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly ConcurrentQueue<Socket> _sockets = [];
    private readonly ConcurrentDictionary<int, byte[]> _parts = [];
    private readonly X509Certificate2? _certificate;
    private readonly CancellationTokenSource _stop = new();
    private int _issued;
    private int _count;

    public FakeS3(TestPair? tls = null)
    {
        _certificate = tls is null ? null : X509Certificate2.CreateFromPemFile(tls.CertFile, tls.KeyFile);

        // The system would let it grow to megabytes, which no slow link holds.
        _listener.Server.ReceiveBufferSize = 64 << 10;
        _listener.Start();
        Url = new Uri($"{(tls is null ? "http" : "https")}://{_listener.LocalEndpoint}");
        CancellationToken stop = _stop.Token;
        new Thread(() => Accept(stop)) { IsBackground = true }.Start();
    }

    public Uri Url { get; }

    public ConcurrentDictionary<string, byte[]> Objects { get; } = [];

    public ConcurrentQueue<FakeRequest> Requests { get; } = [];

    public int Connections => _sockets.Count;

    /// <summary>Sees each request first, with its number from 1. What it does not answer is served as usual.</summary>
    public Action<FakeRequest, int>? Before { get; set; }

    public bool IgnoresRanges { get; set; }

    public bool GivesTags { get; set; } = true;

    /// <summary>How long the credentials of a role last. Their keys are ROLE1, ROLE2 and so on.</summary>
    public TimeSpan RoleLifetime { get; set; } = TimeSpan.FromHours(1);

    public void Dispose()
    {
        _stop.Cancel();
        _listener.Dispose();
        foreach (Socket socket in _sockets)
            socket.Dispose();
        _certificate?.Dispose();
    }

    private static string Tag(byte[] content) => $"ETag: \"{Convert.ToHexString(MD5.HashData(content)).ToLowerInvariant()}\"";

    private void Accept(CancellationToken stop)
    {
        try
        {
            while (true)
            {
                Socket socket = _listener.AcceptSocket();
                _sockets.Enqueue(socket);
                new Thread(() => Converse(socket, stop)) { IsBackground = true }.Start();
            }
        }
        catch (Exception) when (stop.IsCancellationRequested)
        {
            // The test is over.
        }
    }

    private void Converse(Socket socket, CancellationToken stop)
    {
        try
        {
            socket.NoDelay = true;
            using NetworkStream plain = new(socket, ownsSocket: true);
            using SslStream? secure = _certificate is null ? null : new(plain);
            secure?.AuthenticateAsServer(_certificate!);
            while (FakeRequest.Read(secure ?? (Stream)plain, stop) is { } request)
            {
                Requests.Enqueue(request);
                int number = Interlocked.Increment(ref _count);
                Before?.Invoke(request, number);
                if (!request.IsAnswered)
                    Serve(request);
            }
        }
        catch (Exception failure) when (failure is IOException or SocketException or AuthenticationException || stop.IsCancellationRequested)
        {
            // One side has dropped the connection.
        }
    }

    private void Serve(FakeRequest request)
    {
        byte[] body = request.Body();
        switch (request.Method)
        {
            case "POST" when request.Form["Action"] is { } action:
                int n = Interlocked.Increment(ref _issued);
                request.Answer(
                    200,
                    $"<{action}Response><{action}Result><Credentials><AccessKeyId>ROLE{n}</AccessKeyId><SecretAccessKey>role-secret-{n}</SecretAccessKey>"
                    + $"<SessionToken>role-token-{n}</SessionToken><Expiration>{DateTime.UtcNow + RoleLifetime:O}</Expiration></Credentials></{action}Result></{action}Response>");
                break;
            case "POST" when request.Query["uploadId"] is null:
                _parts.Clear();
                request.Answer(200, "<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>");
                break;
            case "POST" when _parts.IsEmpty:
                request.Refuse(404, "NoSuchUpload");
                break;
            case "POST":
                Objects[request.Key] = [.. _parts.OrderBy(static part => part.Key).SelectMany(static part => part.Value)];
                _parts.Clear();
                request.Answer(200, "<CompleteMultipartUploadResult><ETag>a-1</ETag></CompleteMultipartUploadResult>");
                break;
            case "PUT" when request.Headers["Content-MD5"] != Convert.ToBase64String(MD5.HashData(body)):
                request.Refuse(400, "InvalidRequest", "Content-MD5 is missing or wrong");
                break;
            case "PUT":
                if (request.Query["partNumber"] is { } number)
                    _parts[int.Parse(number, null)] = body;
                else
                    Objects[request.Key] = body;
                request.Answer(200, "", Tag(body));
                break;
            case "DELETE":
                if (request.Query["uploadId"] is null)
                    Objects.TryRemove(request.Key, out _);
                request.Answer(204);
                break;
            case "GET" when request.Key.Length == 0:
                IEnumerable<string> keys = Objects.Keys.Where(key => key.StartsWith(request.Query["prefix"] ?? "", StringComparison.Ordinal));
                request.Answer(200, $"<ListBucketResult><IsTruncated>false</IsTruncated>{string.Concat(keys.Select(static key => $"<Contents><Key>{key}</Key></Contents>"))}</ListBucketResult>");
                break;
            default:
                Download(request);
                break;
        }
    }

    private void Download(FakeRequest request)
    {
        if (!Objects.TryGetValue(request.Key, out byte[]? content))
        {
            request.Refuse(404, "NoSuchKey");
            return;
        }

        string[] tag = GivesTags ? [Tag(content)] : [];
        if (!IgnoresRanges && request.Headers["Range"] is { } range && int.TryParse(range["bytes=".Length..^1], out int from))
            request.Answer(206, content[from..], [.. tag, $"Content-Range: bytes {from}-{content.Length - 1}/{content.Length}"]);
        else
            request.Answer(200, content, tag);
    }
}
