using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace Tenet.TestSupport.Stores;

/// <summary>An HTTP server on loopback whose answers a test can spoil. Each connection has a thread.</summary>
internal abstract class FakeServer : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly ConcurrentQueue<Socket> _sockets = [];
    private readonly X509Certificate2? _certificate;
    private readonly CancellationTokenSource _stop = new();
    private int _count;

    protected FakeServer(TestPair? tls)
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

    public ConcurrentQueue<FakeRequest> Requests { get; } = [];

    public int Connections => _sockets.Count;

    /// <summary>Sees each request first, with its number from 1. What it does not answer is served as usual.</summary>
    public Action<FakeRequest, int>? Before { get; set; }

    public virtual void Dispose()
    {
        _stop.Cancel();
        _listener.Dispose();
        foreach (Socket socket in _sockets)
            socket.Dispose();
        _certificate?.Dispose();
    }

    protected abstract void Serve(FakeRequest request);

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
}
