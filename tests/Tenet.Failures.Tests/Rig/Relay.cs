using System.Net;
using System.Net.Sockets;

namespace Tenet.Failures.Tests.Rig;

/// <summary>The network between the application and one member. It has its own threads, so a blocked pool does not stop it.</summary>
internal sealed class Relay : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly int _memberPort;

    // Guards the fields below, and is pulsed when the state changes.
    private readonly object _lock = new();
    private readonly HashSet<Socket> _sockets = [];
    private RelayState _state = RelayState.Silent;

    public Relay(int memberPort)
    {
        _memberPort = memberPort;
        _listener.Start();
        Url = $"https://{_listener.LocalEndpoint}";
        OnThread(() =>
        {
            while (true)
            {
                Socket client = _listener.AcceptSocket();
                OnThread(() => Serve(client));
            }
        });
    }

    public string Url { get; }

    public void Set(RelayState state)
    {
        lock (_lock)
        {
            _state = state;
            Monitor.PulseAll(_lock);
            if (state != RelayState.Cut)
                return;
            foreach (Socket socket in _sockets)
                socket.Dispose();
            _sockets.Clear();
        }
    }

    public void Dispose()
    {
        _listener.Dispose();
        Set(RelayState.Cut);
    }

    private static void OnThread(Action work) => new Thread(() =>
    {
        try
        {
            work();
        }
        catch (Exception end) when (end is SocketException or InvalidOperationException)
        {
            // The socket is closed.
        }
    })
    { IsBackground = true }.Start();

    private void Serve(Socket accepted)
    {
        using Socket client = accepted, member = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        client.NoDelay = member.NoDelay = true;
        lock (_lock)
        {
            if (_state == RelayState.Cut)
                return;
            _sockets.Add(client);
        }

        member.Connect(IPAddress.Loopback, _memberPort);
        OnThread(() => Forward(member, client));
        Forward(client, member);
    }

    private void Forward(Socket from, Socket to)
    {
        using Socket closedAtEnd = to;
        byte[] buffer = new byte[16 * 1024];
        int count;
        do
        {
            count = from.Receive(buffer);
            lock (_lock)
            {
                while (_state == RelayState.Silent)
                    Monitor.Wait(_lock);
            }

            to.Send(buffer.AsSpan(0, count));
        }
        while (count > 0);
    }
}

internal enum RelayState
{
    Open,

    /// <summary>Accepts connections and holds back all bytes.</summary>
    Silent,

    /// <summary>Closes old and new connections.</summary>
    Cut,
}
