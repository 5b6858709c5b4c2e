using System.Net;
using System.Net.Sockets;

namespace Tenet.Testing;

/// <summary>
/// A port on the loopback interface that leads to a member of a test cluster. It stays the same when the member is killed and started again;
/// in between, connections are closed at once.
/// </summary>
internal sealed class MemberPort : IDisposable
{
#pragma warning disable RS0030 // This is no wildcard.
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
#pragma warning restore RS0030

    public MemberPort() => _listener.Start();

    public string Url => $"http://{_listener.LocalEndpoint}";

    public void LeadTo(Func<Stream> member) => _ = AcceptAsync(member);

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync(Func<Stream> member)
    {
        try
        {
            while (true)
                _ = ForwardAsync(await _listener.AcceptSocketAsync(), member);
        }
        catch (Exception end) when (end is SocketException or ObjectDisposedException or InvalidOperationException)
        {
            // The port was closed.
        }
    }

    private static async Task ForwardAsync(Socket accepted, Func<Stream> connect)
    {
        accepted.NoDelay = true;
        await using NetworkStream client = new(accepted, ownsSocket: true);
        try
        {
            await using Stream member = connect();
            await Task.WhenAny(client.CopyToAsync(member), member.CopyToAsync(client));
        }
        catch (Exception refusal) when (refusal is IOException or InvalidOperationException)
        {
            // The member does not run.
        }
    }
}
