using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Tenet.Client.Calls;

namespace Tenet.Client.Discovery;

/// <summary>Queries DNS servers for SRV records over UDP, and over TCP if the response is too long.</summary>
public sealed class SrvRecords
{
    private const int UdpBytesMax = 4096;
    private const int NameDoesNotExist = 3;
    private const string NoSuchHost = "no such host";

    private readonly ResolverSettings _settings;
    private readonly TimeProvider _time;
    private int _questions = -1;

    /// <summary>Creates a resolver for full names with the given servers.</summary>
    /// <param name="servers">The servers, asked in this order.</param>
    /// <param name="timeout">The time limit for each attempt.</param>
    public SrvRecords(IReadOnlyList<IPEndPoint> servers, TimeSpan timeout)
        : this(new ResolverSettings(servers, timeout))
    {
    }

    internal SrvRecords(ResolverSettings settings, TimeProvider? time = null) => (_settings, _time) = (settings, time ?? TimeProvider.System);

    /// <summary>Creates a resolver with the servers, search domains and options of <c>/etc/resolv.conf</c>.</summary>
    /// <param name="configuration">The path of the file.</param>
    public static SrvRecords OfSystem(string configuration = "/etc/resolv.conf") => new(ResolverSettings.OfSystem(configuration));

    /// <summary>Creates a resolver with the same settings whose timeouts run on this clock.</summary>
    internal SrvRecords On(TimeProvider time) => new(_settings, time);

    /// <summary>Finds the client endpoints of a domain's cluster. Records of one of the two services are sufficient.</summary>
    /// <param name="domain">The domain.</param>
    /// <param name="serviceName">
    /// A suffix for the service names: with x, _etcd-client-x is looked up instead of _etcd-client. Empty for none.
    /// </param>
    /// <param name="cancellation">Cancels the query.</param>
    /// <exception cref="IOException">There are no records for either service.</exception>
    public async Task<ClusterServices> FindClusterAsync(string domain, string serviceName, CancellationToken cancellation)
    {
        string suffix = serviceName.Length > 0 ? "-" + serviceName : "";
        (IReadOnlyList<DnsService> secure, string? secureProblem) = await TryFindAsync($"_etcd-client-ssl{suffix}._tcp.{domain}", cancellation).ConfigureAwait(false);
        (IReadOnlyList<DnsService> plain, string? plainProblem) = await TryFindAsync($"_etcd-client{suffix}._tcp.{domain}", cancellation).ConfigureAwait(false);
        return secureProblem is null || plainProblem is null
            ? new(secure, plain)
            : throw new IOException($"dns lookup errors: {secureProblem} and {plainProblem}");
    }

    /// <summary>Finds the SRV records of a name, the most preferred first.</summary>
    /// <param name="name">
    /// The name, such as <c>_etcd-client._tcp.example.com</c>. With a dot at the end, search domains are not used.
    /// </param>
    /// <param name="cancellation">Cancels the query.</param>
    /// <exception cref="IOException">There are no records, or no server answers.</exception>
    public async Task<IReadOnlyList<DnsService>> FindAsync(string name, CancellationToken cancellation)
    {
        string? problem = null;
        foreach (string whole in _settings.NamesOf(name))
        {
            (DnsAnswer? answer, string found) = await AskAllAsync(whole, cancellation).ConfigureAwait(false);
            if (answer is not null)
                return [.. answer.Services.OrderBy(static service => service.Priority).ThenByDescending(static service => service.Weight)];
            problem = found;
        }

        throw new IOException($"lookup {name} {problem}");
    }

    /// <summary>Gets the first response that has records or says that there are none. Without records it returns the reason.</summary>
    private async Task<(DnsAnswer? Answer, string Problem)> AskAllAsync(string name, CancellationToken cancellation)
    {
        string problem = NoSuchHost;
        int first = _settings.Rotates ? Interlocked.Increment(ref _questions) & int.MaxValue : 0;
        for (int i = 0; i < _settings.Attempts * _settings.Servers.Count; i++)
        {
            IPEndPoint server = _settings.Servers[(first + i) % _settings.Servers.Count];
            try
            {
                DnsAnswer answer = await AskAsync(server, name, cancellation).ConfigureAwait(false);
                if (answer.Code == 0 && answer.Services.Count > 0)
                    return (answer, "");
                if (answer.Code is 0 or NameDoesNotExist)
                    return (null, $"on {server}: {NoSuchHost}");
                problem = $"on {server}: server misbehaving";
            }
            catch (Exception failure) when (failure is SocketException or FormatException or OperationCanceledException or IOException && !cancellation.IsCancellationRequested)
            {
                problem = $"on {server}: {(failure is OperationCanceledException ? "i/o timeout" : FailureText.Of(failure))}";
            }
        }

        return (null, problem);
    }

    private async Task<(IReadOnlyList<DnsService> Found, string? Problem)> TryFindAsync(string name, CancellationToken cancellation)
    {
        try
        {
            return (await FindAsync(name, cancellation).ConfigureAwait(false), null);
        }
        catch (IOException failure)
        {
            return ([], failure.Message);
        }
    }

    private async Task<DnsAnswer> AskAsync(IPEndPoint server, string name, CancellationToken cancellation)
    {
        using CancellationTokenSource timeout = new(_settings.Timeout, _time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);

        // Random, so that responses are hard to forge.
        ushort id = BinaryPrimitives.ReadUInt16BigEndian(RandomNumberGenerator.GetBytes(sizeof(ushort)));
        byte[] question = DnsMessage.Question(id, name);
        if (_settings.UsesTcp)
            return await AskTcpAsync(server, id, question, limit.Token).ConfigureAwait(false);
        DnsAnswer answer = await AskUdpAsync(server, id, question, limit.Token).ConfigureAwait(false);
        return answer.Truncated ? await AskTcpAsync(server, id, question, limit.Token).ConfigureAwait(false) : answer;
    }

    private static async Task<DnsAnswer> AskUdpAsync(IPEndPoint server, ushort id, byte[] question, CancellationToken cancellation)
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
                return DnsMessage.Read(buffer.AsSpan(0, length), id);
        }
    }

    private static async Task<DnsAnswer> AskTcpAsync(IPEndPoint server, ushort id, byte[] question, CancellationToken cancellation)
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
        return DnsMessage.Read(answer, id);
    }
}
