using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Tenet.TestSupport;

/// <summary>Forwards TCP connections to several servers, each from a port of its own, and loses what a test wants lost.</summary>
internal sealed class FaultyRelay : IDisposable
{
    private readonly CancellationTokenSource _end = new();
    private readonly TcpListener[] _listeners;
    private readonly CancellationTokenSource[] _cuts;
    private readonly Func<string, CancellationToken, ValueTask<Stream>> _connect;
    private Trap? _trap;

    /// <param name="urls">The servers.</param>
    /// <param name="connect">Opens a connection to one of them; null for TCP.</param>
    public FaultyRelay(IReadOnlyList<string> urls, Func<string, CancellationToken, ValueTask<Stream>>? connect = null)
    {
        _connect = connect ?? DialAsync;
        _listeners = [.. urls.Select(static _ => new TcpListener(IPAddress.Loopback, 0))];
        _cuts = [.. urls.Select(static _ => new CancellationTokenSource())];
        for (int server = 0; server < urls.Count; server++)
        {
            _listeners[server].Start();
            _ = AcceptAsync(server, urls[server]);
        }
    }

    public IReadOnlyList<string> Endpoints => [.. _listeners.Select(static listener => $"http://{listener.LocalEndpoint}")];

    /// <summary>Lets this text reach the first server that it is sent to, and nothing come back from there. Gives the server's index.</summary>
    public Task<int> LoseAnswerToAsync(string text) => Set(text, losesRequest: false);

    /// <summary>The same, but the text and all that follows is lost too.</summary>
    public Task<int> LoseRequestAsync(string text) => Set(text, losesRequest: true);

    /// <summary>Closes the connections of the server whose bytes are lost. New ones work.</summary>
    public void Cut()
    {
        int server = _trap!.Server;
        Interlocked.Exchange(ref _cuts[server], new()).Cancel();
        Volatile.Write(ref _trap, null);
    }

    public void Dispose()
    {
        _end.Cancel();
        foreach (TcpListener listener in _listeners)
            listener.Dispose();
        _end.Dispose();
    }

    private static async ValueTask<Stream> DialAsync(string url, CancellationToken cancellation)
    {
        Uri server = new(url);
        Socket socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(server.Host, server.Port, cancellation);
        return new NetworkStream(socket, ownsSocket: true);
    }

    private Task<int> Set(string text, bool losesRequest)
    {
        Trap trap = new(Encoding.UTF8.GetBytes(text), losesRequest);
        Volatile.Write(ref _trap, trap);
        return trap.Sprung.Task.WaitAsync(Eventually.Limit);
    }

    private async Task AcceptAsync(int server, string url)
    {
        CancellationToken end = _end.Token;
        while (true)
            _ = ForwardAsync(await _listeners[server].AcceptSocketAsync(end), server, url, end);
    }

    private async Task ForwardAsync(Socket accepted, int server, string url, CancellationToken end)
    {
        accepted.NoDelay = true;
        await using NetworkStream near = new(accepted, ownsSocket: true);
        using CancellationTokenSource over = CancellationTokenSource.CreateLinkedTokenSource(end, Volatile.Read(ref _cuts[server]).Token);
        await using Stream far = await _connect(url, over.Token);
        await Task.WhenAny(CopyAsync(near, far, server, isRequest: true, over.Token), CopyAsync(far, near, server, isRequest: false, over.Token));
    }

    private async Task CopyAsync(Stream from, Stream to, int server, bool isRequest, CancellationToken over)
    {
        byte[] buffer = new byte[64 * 1024];
        while (await from.ReadAsync(buffer, over) is > 0 and var count)
        {
            Trap? trap = Volatile.Read(ref _trap);
            if (isRequest && trap is not null && buffer.AsSpan(0, count).IndexOf(trap.Text) >= 0)
                trap.Sprung.TrySetResult(server);
            if (trap?.Server != server || (isRequest && !trap.LosesRequest))
                await to.WriteAsync(buffer.AsMemory(0, count), over);
        }
    }

    private sealed record Trap(byte[] Text, bool LosesRequest)
    {
        public TaskCompletionSource<int> Sprung { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public int Server => Sprung.Task.IsCompleted ? Sprung.Task.Result : -1;
    }
}
