using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Tenet.Client.Calls.Http2;
using Tenet.Foundation.Certificates;
using Tenet.Foundation.Net;

namespace Tenet.Client.Calls;

/// <summary>Opens the connection below HTTP/2. Errors have the same texts as in Go programs.</summary>
internal sealed class Dialer(EndpointAddress address, ChannelOptions options, SslClientAuthenticationOptions tls)
{
    private const string TimedOut = "i/o timeout";

    private volatile EndPoint? _reached;
    private volatile bool _hasConnected;
    private volatile Task<IPAddress[]>? _lookup;

    private readonly HostDialer _hosts = new(Outgoing.TcpSocket);

    /// <summary>Opens a connection. It has TLS already if the settings come from files, because the handler would keep the first ones.</summary>
    public async ValueTask<Stream> ConnectAsync(CancellationToken cancellation)
    {
        if (address.Root.Scheme == Uri.UriSchemeHttps && OpenSsl.Problem("TLS") is { } problem)
            throw new DialException(problem, new PlatformNotSupportedException(problem));
        Stream connection = await OpenAsync(cancellation).ConfigureAwait(false);
        _hasConnected = true;
        return await SecureAsync(connection, cancellation).ConfigureAwait(false);
    }

    /// <summary>The DNS lookup for <see cref="ConnectBlockingAsync"/>.</summary>
    public Func<string, IPAddress[]> Resolve { get; init; } = Dns.GetHostAddresses;

    /// <summary>True after the first connection.</summary>
    public bool HasConnected => _hasConnected;

    /// <summary>True if <see cref="ConnectAgainAsync"/> opens connections that block: always, except with a <see cref="Custom"/> way.</summary>
    public bool CanBlock => _reached is not null;

    /// <summary>Opens another connection to the address of the last one, for a dedicated thread whose reads may block.</summary>
    public async ValueTask<Stream> ConnectAgainAsync(CancellationToken cancellation)
    {
        Stream connection = _reached is { } reached ? BlockingConnection.Open(reached, writesBlock: false, cancellation) : await OpenAsync(cancellation).ConfigureAwait(false);
        return await SecureAlwaysAsync(connection, cancellation).ConfigureAwait(false);
    }

    /// <summary>Opens a connection on this thread alone, unless there is a <see cref="Custom"/> way. Its reads and writes block.</summary>
    /// <param name="failures">How many attempts in a row have failed. Each begins with another address of the host, because one may never answer.</param>
    /// <param name="limit">Closes the connection.</param>
    public async Task<Stream> ConnectBlockingAsync(int failures, CancellationToken limit)
    {
        Stream connection = Custom is { } connect ? await CustomAsync(connect, limit).ConfigureAwait(false) : OpenBlocking(failures, limit);
        return await SecureAlwaysAsync(connection, limit).ConfigureAwait(false);
    }

    private string ServerName => options.Tls?.TargetHost is { Length: > 0 } name ? name : address.Root.IdnHost;

    /// <summary>
    /// Not the name in the request, which may be the certificate's. A dot at the end, as DNS writes it, would prevent a match in /etc/hosts.
    /// </summary>
    private string Host => address.Root.IdnHost.TrimEnd('.');

    private bool Tunnels => options.Connect is null && options.Outgoing.Tunnels(Host, address.Root.Port);

    /// <summary>Opens a connection that is no socket to the endpoint: the program's own, or a tunnel through a web proxy. Null for a socket.</summary>
    private Func<string, CancellationToken, ValueTask<Stream>>? Custom => Tunnels ? (_, limit) => options.Outgoing.ConnectAsync(Host, address.Root.Port, limit) : options.Connect;

    private BlockingConnection OpenBlocking(int failures, CancellationToken limit)
    {
        try
        {
            return BlockingConnection.Open(AddressAfter(failures), writesBlock: true, limit);
        }
        catch (SocketException failure)
        {
            throw new DialException($"dial {address.Text}: {FailureText.Of(failure)}", failure);
        }
    }

    private EndPoint AddressAfter(int failures)
    {
        if (address.SocketPath is { } path)
            return new UnixDomainSocketEndPoint(path);

        // Every other attempt goes to the address that has answered last, in case DNS is down too.
        EndPoint? reached = _reached;
        if (reached is not null && failures % 2 == 0)
            return reached;
        IPAddress[] all = IPAddress.TryParse(Host, out IPAddress? literal) ? [literal] : LookUp();
        int turn = reached is null ? failures : failures / 2;
        return all.Length > 0 ? new IPEndPoint(all[turn % all.Length], address.Root.Port) : throw new SocketException((int)SocketError.HostNotFound);
    }

    /// <summary>A resolver without name servers blocks for longer than a TTL. So the lookup has its own thread, and a later attempt takes its result.</summary>
    private IPAddress[] LookUp()
    {
        const int WaitMilliseconds = 500;
        Task<IPAddress[]> lookup = _lookup ??= Task.Factory.StartNew(() => Resolve(Host), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        if (Task.WaitAny([lookup], WaitMilliseconds) < 0)
            throw new SocketException((int)SocketError.TryAgain);
        _lookup = null;
        return lookup.GetAwaiter().GetResult();
    }

    private async ValueTask<Stream> SecureAsync(Stream connection, CancellationToken cancellation) => options.TlsFiles is { } files && address.Root.Scheme == Uri.UriSchemeHttps
        ? await files.SecureAsync(connection, ServerName, cancellation).ConfigureAwait(false)
        : connection;

    /// <summary>Also does the handshake that HttpClient would do for its own connections.</summary>
    private async ValueTask<Stream> SecureAlwaysAsync(Stream connection, CancellationToken cancellation)
    {
        Stream stream = await SecureAsync(connection, cancellation).ConfigureAwait(false);
        if (address.Root.Scheme != Uri.UriSchemeHttps || stream is SslStream)
            return stream;
        try
        {
            return await TlsHandshake.RunAsync(stream, tls, ServerName, cancellation).ConfigureAwait(false);
        }
        catch
        {
            await stream.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Connects. HttpClient cancels only after the same dial timeout, so a cancellation is always reported as a timeout.</summary>
    private async ValueTask<Stream> OpenAsync(CancellationToken cancellation)
    {
        using CancellationTokenSource timeout = new(options.DialTimeout, options.Time);
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        if (Custom is { } connect)
            return await CustomAsync(connect, limit.Token).ConfigureAwait(false);
        if (address.SocketPath is { } path)
            return await UnixAsync(path, limit.Token).ConfigureAwait(false);

        (string host, int port) = (Host, address.Root.Port);
        IPAddress[] addresses = await ResolveAsync(host, limit.Token).ConfigureAwait(false);
        try
        {
            return Reached(await _hosts.ConnectAsync(addresses, port, limit.Token).ConfigureAwait(false));
        }
        catch (AddressesException failure)
        {
            throw new DialException($"dial tcp {failure.EndPoint}: connect: {FailureText.Of(failure)}", failure);
        }
        catch (OperationCanceledException failure)
        {
            throw new DialException($"dial tcp {string.Join(", ", addresses.Select(one => new IPEndPoint(one, port)))}: {TimedOut}", failure);
        }
    }

    private NetworkStream Reached(Socket socket)
    {
        _reached = socket.RemoteEndPoint;
        return new NetworkStream(socket, ownsSocket: true);
    }

    private async Task<IPAddress[]> ResolveAsync(string host, CancellationToken limit)
    {
        try
        {
            return await _hosts.ResolveAsync(host, limit).ConfigureAwait(false);
        }
        catch (SocketException failure)
        {
            throw new DialException($"dial tcp: lookup {host}: {FailureText.Of(failure)}", failure);
        }
        catch (OperationCanceledException failure)
        {
            throw new DialException($"dial tcp: lookup {host}: {TimedOut}", failure);
        }
    }

    private async Task<Stream> UnixAsync(string path, CancellationToken limit)
    {
        try
        {
            return Reached(await HostDialer.ConnectToFileAsync(path, limit).ConfigureAwait(false));
        }
        catch (Exception failure)
        {
            // The runtime reports a missing socket file like this.
            string reason = failure is SocketException { SocketErrorCode: SocketError.AddressNotAvailable } ? "no such file or directory" : FailureText.Of(failure);
            throw new DialException($"dial unix {path}: {(failure is OperationCanceledException ? TimedOut : "connect: " + reason)}", failure);
        }
    }

    private async ValueTask<Stream> CustomAsync(Func<string, CancellationToken, ValueTask<Stream>> connect, CancellationToken limit)
    {
        try
        {
            return await connect(address.Text, limit).ConfigureAwait(false);
        }
        catch (OperationCanceledException failure) when (Tunnels)
        {
            throw new DialException($"dial {address.Text} through HTTPS_PROXY: {TimedOut}; to connect directly, add {Host} to NO_PROXY", failure);
        }
        catch (Exception failure)
        {
            // The exception of a custom Connect is meant for the program's users.
            throw new DialException($"dial {address.Text}: {(failure is OperationCanceledException ? TimedOut : failure.Message)}", failure);
        }
    }
}
