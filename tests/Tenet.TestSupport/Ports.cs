using System.Net;
using System.Net.Sockets;

namespace Tenet.TestSupport;

/// <summary>Free ports on the loopback address, for programs that have to be told theirs. A server in the test's own process binds port 0 instead.</summary>
internal static class Ports
{
    // Below the range from which the system draws for outgoing connections, so that none of those takes a port meanwhile.
    private const int First = 12_000;
    private const int Count = 20_000;
    private const int BlockPorts = 50;

    // Test projects run side by side. A process owns a block of ports by listening on its first one until the process ends.
    private static readonly Dictionary<int, TcpListener> s_blocks = [];
    private static int s_next = Environment.ProcessId % Count;

    public static string NextUrl(string scheme = "http") => $"{scheme}://127.0.0.1:{Next()}";

    public static int Next()
    {
        lock (s_blocks)
        {
            while (true)
            {
                s_next = (s_next + 1) % Count;
                int port = First + s_next;
                int block = port - port % BlockPorts;
                if (!s_blocks.ContainsKey(block) && TryListen(block) is { } owner)
                    s_blocks.Add(block, owner);
                if (s_blocks.ContainsKey(block) && CanBind(port))
                    return port;
            }
        }
    }

    /// <summary>The first of three ports in a row, as <c>tenet init --port</c> takes them.</summary>
    public static int NextThree()
    {
        while (true)
        {
            int first = Next();
            if (Next() == first + 1 && Next() == first + 2)
                return first;
        }
    }

    /// <summary>It does not listen: a child process holds copies of all sockets until its program starts, and a listening one would keep the port taken.</summary>
    private static bool CanBind(int port)
    {
        using Socket probe = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            probe.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private static TcpListener? TryListen(int port)
    {
        TcpListener listener = new(IPAddress.Loopback, port);
        try
        {
            listener.Start();
            return listener;
        }
        catch (SocketException)
        {
            listener.Dispose();
            return null;
        }
    }
}
