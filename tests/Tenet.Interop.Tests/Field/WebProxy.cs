using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Tenet.Interop.Tests.Field;

/// <summary>Stands for a company's web proxy, on the loopback of some hosts. It notes each request, and tunnels only to its routes.</summary>
internal sealed class WebProxy : IDisposable
{
    private static readonly IPEndPoint Address = new(IPAddress.Loopback, 3128);

    private readonly List<Socket> _listeners = [];
    private readonly ConcurrentQueue<(SiteHost Caller, string Target)> _requests = new();

    public static string Url => $"http://{Address}";

    /// <summary>How it connects to each HOST:PORT.</summary>
    public ConcurrentDictionary<string, Func<Task<Stream>>> Routes { get; } = new();

    public string Log => string.Join('\n', _requests.Select(static request => $"{request.Caller.Name} asks for {request.Target}"));

    /// <summary>What these hosts have asked for, each target once.</summary>
    public string[] AskedBy(params IEnumerable<SiteHost> hosts) =>
        [.. _requests.Where(request => hosts.Contains(request.Caller)).Select(static request => request.Target).Distinct()];

    public void Serve(SiteHost host)
    {
        Socket listener = host.Node.CreateSocket(Address.AddressFamily);
        _listeners.Add(listener);
        listener.Bind(Address);
        listener.Listen();
        _ = AcceptAsync(host, listener);
    }

    public void Dispose() => _listeners.ForEach(static listener => listener.Dispose());

    private async Task AcceptAsync(SiteHost host, Socket listener)
    {
        while (true)
            _ = AnswerAsync(host, await listener.AcceptAsync());
    }

    private async Task AnswerAsync(SiteHost host, Socket accepted)
    {
        await using NetworkStream caller = new(accepted, ownsSocket: true);

        // A caller sends nothing more before the answer, so the reader takes no bytes of the tunnel.
        using StreamReader reader = new(caller, leaveOpen: true);
        List<string> head = [];
        while (await reader.ReadLineAsync() is { Length: > 0 } line)
            head.Add(line);
        if (head.FirstOrDefault()?.Split(' ') is not [var method, var target, _])
            return;
        _requests.Enqueue((host, target));
        if (method != "CONNECT" || !Routes.TryGetValue(target, out Func<Task<Stream>>? connect))
        {
            await caller.WriteAsync("HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n"u8.ToArray());
            return;
        }

        await using Stream server = await connect();
        await caller.WriteAsync("HTTP/1.1 200 OK\r\n\r\n"u8.ToArray());
        await Task.WhenAny(caller.CopyToAsync(server), server.CopyToAsync(caller));
    }
}
