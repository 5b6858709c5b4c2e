using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Tenet.TestSupport.Machines;

/// <summary>A machine or a pod of a <see cref="Machines.Network"/>.</summary>
internal sealed record Node(Network Network, string Namespace, string Name, string Address)
{
    private const int NetworkNamespace = 0x40000000;
    private const int Ipv4 = 2;
    private const int Ipv6 = 10;
    private const int StreamClosedOnExec = 0x80001;

    /// <summary>The option with which <c>nsenter</c> runs a program on this node.</summary>
    public string Enter => $"--net=/run/netns/{Namespace}";

    /// <summary>Makes a TCP socket with which the test listens or calls on this node.</summary>
    public Socket CreateSocket(AddressFamily family)
    {
        using SafeFileHandle own = File.OpenHandle("/proc/thread-self/ns/net");
        using SafeFileHandle other = File.OpenHandle($"/run/netns/{Namespace}");

        // Only system calls stand between the two changes. A thread that Socket's constructor started would stay in the node.
        int entered = setns(other, NetworkNamespace);
        int made = socket(family == AddressFamily.InterNetworkV6 ? Ipv6 : Ipv4, StreamClosedOnExec, 0);
        int left = setns(own, NetworkNamespace);
        Assert.True(entered == 0 && made >= 0 && left == 0, $"cannot make a socket in {Namespace}");
        return new Socket(new SafeSocketHandle(made, ownsHandle: true));
    }

    public async Task<Stream> ConnectAsync(IPEndPoint target, CancellationToken cancellation)
    {
        Socket connection = CreateSocket(target.AddressFamily);
        try
        {
            await connection.ConnectAsync(target, cancellation);
            return new NetworkStream(connection, ownsSocket: true);
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    [DllImport("libc")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int setns(SafeFileHandle space, int kind);

    [DllImport("libc")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int socket(int family, int type, int protocol);
}
