using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Tenet.Foundation.Net;

/// <summary>
/// Connects to hosts with several addresses, some of which may not answer. After a short delay the next address is tried in parallel (RFC
/// 8305), and the address that answered last is tried first the next time. Keep one instance per set of hosts, because it remembers these
/// addresses. Thread-safe.
/// </summary>
/// <param name="create">
/// Creates the socket for an address with its options and local address. A <see cref="SocketException"/> skips the address.
/// </param>
/// <param name="resolve">Resolves a host name and may block; null uses the system's resolver.</param>
/// <param name="clock">Measures the delay between two addresses; null uses the system's clock.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class HostDialer(Func<AddressFamily, Socket> create, Func<string, IPAddress[]>? resolve = null, TimeProvider? clock = null)
{
    /// <summary>The time until the next address is tried in parallel, as RFC 8305 recommends.</summary>
    public static readonly TimeSpan AttemptDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>The maximum number of remembered addresses, far more than a cluster has.</summary>
    private const int AnsweredMax = 1024;

    private readonly HostLookups _lookups = new(resolve ?? Dns.GetHostAddresses, clock ?? TimeProvider.System);
    private readonly ConcurrentDictionary<IPAddress, bool> _answered = new();

    /// <summary>Connects a socket to an address.</summary>
    internal Func<Socket, EndPoint, CancellationToken, ValueTask> Connect { get; init; } = static (socket, target, cancellation) => socket.ConnectAsync(target, cancellation);

    /// <summary>
    /// Resolves a host name or literal address. A lookup continues after its caller has given up, and the next caller gets the result: a
    /// slow name server delays a connection, but does not prevent it.
    /// </summary>
    /// <exception cref="SocketException">The host does not exist, or no name server answers.</exception>
    /// <exception cref="OperationCanceledException">The caller cancelled.</exception>
    public Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancellation) =>
        IPAddress.TryParse(host, out IPAddress? literal) ? Task.FromResult<IPAddress[]>([literal]) : _lookups.GetAsync(host, cancellation);

    /// <summary>Resolves a host and connects to the first of its addresses that answers.</summary>
    /// <exception cref="AddressesException">No address accepts the connection.</exception>
    /// <exception cref="SocketException">The host name cannot be resolved.</exception>
    /// <exception cref="OperationCanceledException">The caller cancelled.</exception>
    public async Task<Socket> ConnectAsync(string host, int port, CancellationToken cancellation) =>
        await ConnectAsync(await ResolveAsync(host, cancellation).ConfigureAwait(false), port, cancellation).ConfigureAwait(false);

    /// <summary>Connects to the first of these addresses that answers.</summary>
    /// <exception cref="AddressesException">No address accepts the connection.</exception>
    /// <exception cref="OperationCanceledException">The caller cancelled.</exception>
    public async Task<Socket> ConnectAsync(IReadOnlyList<IPAddress> addresses, int port, CancellationToken cancellation)
    {
        Queue<IPEndPoint> waiting = new(addresses.OrderBy(address => _answered.ContainsKey(address) ? 0 : 1).Select(address => new IPEndPoint(address, port)));
        if (waiting.Count == 0)
            throw new SocketException((int)SocketError.HostNotFound);
        using var decided = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        List<Task<Attempt>> open = [];
        List<Attempt> failed = [];
        try
        {
            while (waiting.Count > 0 || open.Count > 0)
            {
                if (waiting.TryDequeue(out IPEndPoint? next))
                    open.Add(TryAsync(next, decided.Token));
                if (await FirstToEndAsync(open, waiting.Count > 0, decided.Token).ConfigureAwait(false) is not { } ended)
                    continue;
                open.Remove(ended);
                Attempt attempt = await ended.ConfigureAwait(false);
                if (attempt.Socket is { } connected)
                    return connected;
                failed.Add(attempt);
            }
        }
        finally
        {
            await decided.CancelAsync().ConfigureAwait(false);
            foreach (Task<Attempt> late in open)
                _ = late.ContinueWith(static task => task.Result.Socket?.Dispose(), CancellationToken.None, TaskContinuationOptions.OnlyOnRanToCompletion, TaskScheduler.Default);
        }

        cancellation.ThrowIfCancellationRequested();
        throw new AddressesException(failed[0].EndPoint, failed[0].Failure!, failed.All(static attempt => attempt.SaysRefused) && failed.Any(static attempt => attempt.IsRefused));
    }

    /// <summary>Connects to a socket file.</summary>
    /// <exception cref="SocketException">There is no such file, or no process listens there.</exception>
    /// <exception cref="OperationCanceledException">The caller cancelled.</exception>
    public static async Task<Socket> ConnectToFileAsync(string path, CancellationToken cancellation)
    {
        Socket socket = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellation).ConfigureAwait(false);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Gets the attempt that ends first; null when it is time to try the next address.</summary>
    private async Task<Task<Attempt>?> FirstToEndAsync(List<Task<Attempt>> open, bool moreWait, CancellationToken decided)
    {
        Task<Task<Attempt>> ended = Task.WhenAny(open);
        if (!moreWait)
            return await ended.ConfigureAwait(false);
        using var passed = CancellationTokenSource.CreateLinkedTokenSource(decided);
        Task pause = Task.Delay(AttemptDelay, clock ?? TimeProvider.System, passed.Token);
        bool isPause = await Task.WhenAny(ended, pause).ConfigureAwait(false) == pause;
        await passed.CancelAsync().ConfigureAwait(false);
        decided.ThrowIfCancellationRequested();
        return isPause ? null : await ended.ConfigureAwait(false);
    }

    private async Task<Attempt> TryAsync(IPEndPoint endPoint, CancellationToken decided)
    {
        Socket? socket = null;
        try
        {
            socket = create(endPoint.AddressFamily);
            await Connect(socket, endPoint, decided).ConfigureAwait(false);
            if (_answered.Count >= AnsweredMax)
                _answered.Clear();
            _answered[endPoint.Address] = true;
            return new Attempt(endPoint, socket, null);
        }
        catch (SocketException failure)
        {
            socket?.Dispose();
            _answered.TryRemove(endPoint.Address, out _);
            return new Attempt(endPoint, null, failure);
        }
        catch
        {
            // Cancelled: there was no answer, or another address was faster.
            socket?.Dispose();
            _answered.TryRemove(endPoint.Address, out _);
            throw;
        }
    }

    private sealed record Attempt(IPEndPoint EndPoint, Socket? Socket, SocketException? Failure)
    {
        public bool IsRefused => Failure is { SocketErrorCode: SocketError.ConnectionRefused };

        /// <summary>True if the host refused the connection. An address that this machine cannot use at all is ignored.</summary>
        public bool SaysRefused => IsRefused || Failure is { SocketErrorCode: SocketError.AddressFamilyNotSupported or SocketError.AddressNotAvailable };
    }
}
