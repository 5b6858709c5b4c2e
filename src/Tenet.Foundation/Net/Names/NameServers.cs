using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Tenet.Foundation.Randomness;

namespace Tenet.Foundation.Net.Names;

/// <summary>Queries DNS servers over UDP, and over TCP if the response is too long. The runtime's resolver knows only addresses.</summary>
internal sealed class NameServers(ResolverSettings settings, TimeProvider time)
{
    private const int UdpBytesMax = 4096;
    private const int NameDoesNotExist = 3;
    private const string NoSuchHost = "no such host";

    private int _questions = -1;

    /// <summary>Gets the first response that has records or says that there are none. Without records it returns the reason.</summary>
    /// <param name="name">A full name.</param>
    /// <param name="type">The type of the records.</param>
    /// <param name="describe">Words a failure of a connection.</param>
    /// <param name="cancellation">Cancels the query.</param>
    public async Task<(IReadOnlyList<DnsRecord> Records, string Problem)> FindAsync(string name, DnsType type, Func<Exception, string> describe, CancellationToken cancellation)
    {
        string problem = NoSuchHost;
        int first = settings.Rotates ? Interlocked.Increment(ref _questions) & int.MaxValue : 0;
        for (int i = 0; i < settings.Attempts * settings.Servers.Count; i++)
        {
            IPEndPoint server = settings.Servers[(first + i) % settings.Servers.Count];
            try
            {
                DnsAnswer answer = await AskAsync(server, name, type, cancellation).ConfigureAwait(false);
                if (answer.Code == 0 && answer.Records.Count > 0)
                    return (answer.Records, "");
                if (answer.Code is 0 or NameDoesNotExist)
                    return ([], $"on {server}: {NoSuchHost}");
                problem = $"on {server}: server misbehaving";
            }
            catch (Exception failure) when (failure is SocketException or FormatException or OperationCanceledException or IOException && !cancellation.IsCancellationRequested)
            {
                problem = $"on {server}: {(failure is OperationCanceledException ? "i/o timeout" : describe(failure))}";
            }
        }

        return ([], problem);
    }

    private async Task<DnsAnswer> AskAsync(IPEndPoint server, string name, DnsType type, CancellationToken cancellation)
    {
        using CancellationTokenSource timeout = new(settings.Timeout, time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);

        // Random, so that responses are hard to forge.
        ushort id = BinaryPrimitives.ReadUInt16BigEndian(SecureRandom.Bytes(sizeof(ushort)));
        byte[] question = DnsMessage.Question(id, name, type);
        if (settings.UsesTcp)
            return await AskTcpAsync(server, id, type, question, limit.Token).ConfigureAwait(false);
        DnsAnswer answer = await AskUdpAsync(server, id, type, question, limit.Token).ConfigureAwait(false);
        return answer.Truncated ? await AskTcpAsync(server, id, type, question, limit.Token).ConfigureAwait(false) : answer;
    }

    private static async Task<DnsAnswer> AskUdpAsync(IPEndPoint server, ushort id, DnsType type, byte[] question, CancellationToken cancellation)
    {
        using Socket socket = new(server.AddressFamily, SocketType.Dgram, ProtocolType.Udp);

        // A connected socket receives from this server only.
        await socket.ConnectAsync(server, cancellation).ConfigureAwait(false);
        await socket.SendAsync(question, cancellation).ConfigureAwait(false);
        byte[] buffer = new byte[UdpBytesMax];
        while (true)
        {
            int length = await socket.ReceiveAsync(buffer, cancellation).ConfigureAwait(false);
            if (length >= 2 && BinaryPrimitives.ReadUInt16BigEndian(buffer) == id)
                return DnsMessage.Read(buffer.AsSpan(0, length), id, type);
        }
    }

    private static async Task<DnsAnswer> AskTcpAsync(IPEndPoint server, ushort id, DnsType type, byte[] question, CancellationToken cancellation)
    {
        using Socket socket = new(server.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(server, cancellation).ConfigureAwait(false);
        using NetworkStream stream = new(socket);
        byte[] framed = new byte[sizeof(ushort) + question.Length];
        BinaryPrimitives.WriteUInt16BigEndian(framed, (ushort)question.Length);
        question.CopyTo(framed, sizeof(ushort));
        await stream.WriteAsync(framed, cancellation).ConfigureAwait(false);
        byte[] header = new byte[sizeof(ushort)];
        await stream.ReadExactlyAsync(header, cancellation).ConfigureAwait(false);
        byte[] answer = new byte[BinaryPrimitives.ReadUInt16BigEndian(header)];
        await stream.ReadExactlyAsync(answer, cancellation).ConfigureAwait(false);
        return DnsMessage.Read(answer, id, type);
    }
}
