using System.Collections.Concurrent;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Transport.InProcess;
using Tenet.Transport.Tls;

namespace Tenet.Transport.Listening;

/// <summary>
/// A bound address. It accepts connections, does the TLS handshake if the address uses TLS, and passes the connections on. A slow or
/// malicious client does not affect others: handshakes run in parallel, with limits for time and number.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Port
{
    private const byte TlsHandshakeRecord = 0x16;

    /// <summary>
    /// How long a connection may send nothing before it is known whether it uses TLS. This is etcd's time limit for reading headers.
    /// </summary>
    private static readonly TimeSpan FirstByteTimeout = TimeSpan.FromMinutes(5);

    /// <summary>The interval for checking whether file descriptors are available again.</summary>
    private static readonly TimeSpan DescriptorsPoll = TimeSpan.FromMilliseconds(100);

    private readonly IConnectionListener _listener;
    private readonly ListenerKind _callers;
    private readonly TlsServer? _tls;
    private readonly bool _plain;
    private readonly string? _socketFile;
    private readonly ILog _log;
    private readonly DescriptorWarnings _warnings;
    private readonly ConcurrentDictionary<ConnectionContext, bool> _opening = new();
    private Task _accepting = Task.CompletedTask;
    private int _unbound;

    private Port(ListenAddress address, IConnectionListener listener, ListenerKind callers, TlsServer? tls, bool plain, ILog log)
    {
        _callers = callers;
        Url = address.UrlOf(listener.EndPoint);
        _socketFile = (address.EndPoint as UnixDomainSocketEndPoint)?.ToString();
        _listener = listener;
        _tls = tls;
        _plain = plain;
        _log = log;
        _warnings = new DescriptorWarnings(log, Url);
    }

    /// <summary>The bound address.</summary>
    public string Url { get; }

    /// <summary>Is asked before each TLS handshake; null to admit all. Set it before <see cref="Serve"/>.</summary>
    internal AdmissionCheck? Admission { get; set; }

    /// <summary>Is told of each connection that finds no regular file descriptor. Set it before <see cref="Serve"/>.</summary>
    internal Action? OnShortage { get; set; }

    /// <summary>Binds an address. Connections are accepted only after <see cref="Serve"/>.</summary>
    /// <param name="address">The address. With TLS it needs <paramref name="tls"/>.</param>
    /// <param name="tls">Does the TLS handshakes.</param>
    /// <param name="plainToo">True to accept connections without TLS too on an address with TLS.</param>
    /// <param name="sockets">Creates the listening socket.</param>
    /// <param name="log">Receives failures of the listener.</param>
    /// <param name="callers">The kind of callers. Clients are the first that are turned away if file descriptors run out.</param>
    /// <exception cref="IOException">The address cannot be bound; the message is etcd's.</exception>
    public static async Task<Port> BindAsync(
        ListenAddress address, TlsServer? tls, bool plainToo, IConnectionListenerFactory sockets, ILog log, ListenerKind callers)
    {
        if (sockets is not InProcessHost)
            DescriptorReserve.CheckLimit();
        if (address.EndPoint is UnixDomainSocketEndPoint unix)
            RemoveStaleSocket(unix, address);
        try
        {
            IConnectionListener listener = await sockets.BindAsync(address.EndPoint);
            return new Port(address, listener, callers, address.Secure ? tls : null, plainToo || !address.Secure, log);
        }
        catch (AddressInUseException failure)
        {
            throw Taken(address, failure);
        }
        catch (SocketException failure)
        {
            throw new IOException($"listen {address.Named}: bind: {failure.Message}", failure);
        }
    }

    /// <summary>Overload for programs that use the former name of <see cref="ListenerKind"/>.</summary>
    [Obsolete("Use ListenerKind.")]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static Task<Port> BindAsync(ListenAddress address, TlsServer? tls, bool plainToo, IConnectionListenerFactory sockets, ILog log, TlsDoor callers) =>
        BindAsync(address, tls, plainToo, sockets, log, (ListenerKind)callers);

    /// <summary>Binds an address for peers.</summary>
    /// <inheritdoc cref="BindAsync(ListenAddress, TlsServer?, bool, IConnectionListenerFactory, ILog, ListenerKind)"/>
    public static Task<Port> BindAsync(ListenAddress address, TlsServer? tls, bool plainToo, IConnectionListenerFactory sockets, ILog log) =>
        BindAsync(address, tls, plainToo, sockets, log, ListenerKind.Peers);

    /// <summary>Starts to accept connections.</summary>
    /// <param name="open">Receives each connection. If it returns false, the connection is closed.</param>
    public void Serve(Func<ConnectionContext, Task<bool>> open)
    {
        Invariant.That(_tls is not null || _plain, $"{Url} has no TLS settings");
        _accepting = AcceptAsync(open);
    }

    /// <summary>
    /// Stops accepting connections and closes those whose handshake is not complete. Further calls wait for the first one.
    /// </summary>
    public async ValueTask UnbindAsync()
    {
        bool first = Interlocked.Exchange(ref _unbound, 1) == 0;
        if (first)
        {
            await _listener.UnbindAsync();
            foreach (ConnectionContext connection in _opening.Keys)
            {
                if (TryClaim(connection))
                    connection.Abort();
            }
        }

        await _accepting;
        await _listener.DisposeAsync();
        if (first && _socketFile is not null)
            File.Delete(_socketFile);
    }

    /// <summary>
    /// Takes over a connection that is being opened, so that <see cref="UnbindAsync"/> leaves it open. A server calls this before it sends
    /// anything: from then on the caller is owed an orderly end.
    /// </summary>
    /// <returns>False if <see cref="UnbindAsync"/> was first.</returns>
    internal bool TryClaim(ConnectionContext connection) => _opening.TryRemove(connection, out _);

    /// <summary>Deletes a socket file that no process listens on. One that answers belongs to another process.</summary>
    private static void RemoveStaleSocket(UnixDomainSocketEndPoint endPoint, ListenAddress address)
    {
        string path = endPoint.ToString()!;
        if (!File.Exists(path))
            return;

        // A socket has no content. This is somebody's file.
        if (new FileInfo(path) is { LinkTarget: null, Length: > 0 })
            throw Taken(address, null);
        using Socket probe = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            probe.Connect(endPoint);
        }
        catch (SocketException)
        {
            File.Delete(path);
            return;
        }

        throw Taken(address, null);
    }

    private static IOException Taken(ListenAddress address, Exception? failure) => new($"listen {address.Named}: bind: address already in use", failure);

    private async Task AcceptAsync(Func<ConnectionContext, Task<bool>> open)
    {
        while (true)
        {
            try
            {
                await WaitForDescriptorsAsync();
                ConnectionContext? connection = await _listener.AcceptAsync();
                if (connection is null)
                    return;
                connection.LocalEndPoint = ListenSocket.Unmapped(connection.LocalEndPoint);
                connection.RemoteEndPoint = ListenSocket.Unmapped(connection.RemoteEndPoint);
                DescriptorPlace place = DescriptorReserve.Place(connection, _callers);

                // A spare connection is all that a reader of metrics needs.
                if (place == DescriptorPlace.None || (place == DescriptorPlace.Spare && _callers == ListenerKind.Clients))
                {
                    _warnings.TurnsAway();
                    OnShortage?.Invoke();
                }

                // The descriptor must be free again before the next connection takes one.
                if (place == DescriptorPlace.None)
                    await connection.DisposeAsync();
                else
                    _ = OpenAsync(connection, open);
            }
            catch (Exception failure) when (Volatile.Read(ref _unbound) == 0)
            {
                // The listener continues after any failure.
                _log.Warn("failed to accept a connection", new("address", Url), new("error", failure));
                await Task.Delay(TimeSpan.FromMilliseconds(50));
            }
            catch (Exception failure) when (failure is IOException or SocketException or ObjectDisposedException or OperationCanceledException)
            {
                return;
            }
        }
    }

    /// <summary>Even a refusal needs a descriptor. If other code of the process has taken the last one, callers stay in the listener's backlog.</summary>
    private async ValueTask WaitForDescriptorsAsync()
    {
        while (Volatile.Read(ref _unbound) == 0 && DescriptorReserve.IsExhausted())
        {
            _warnings.Waits();
            await Task.Delay(DescriptorsPoll);
        }
    }

    private async Task OpenAsync(ConnectionContext connection, Func<ConnectionContext, Task<bool>> open)
    {
        _opening[connection] = true;
        connection.Features.Set<IMemoryPoolFeature>(ConnectionMemory.OfProcess);
        // UnbindAsync may have missed the connection that was just added.
        if (Volatile.Read(ref _unbound) == 1)
            connection.Abort();
        bool opened = false;
        try
        {
            bool mayContinue = await SecureAsync(connection);
            // The first request may have arrived already. It must not be handled on the thread of the accept loop.
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            opened = mayContinue && await open(connection);
        }
        catch (Exception failure)
        {
            // The failure concerns only this connection.
            _log.Error("a connection could not be opened", new("address", Url), new("error", failure));
        }
        finally
        {
            _opening.TryRemove(connection, out _);
            if (!opened)
            {
                connection.Features.Get<AdmissionTicket>()?.Slot.Dispose();
                if (connection.Features.Get<TlsSession>() is { } session)
                    await session.CloseAsync();
                await connection.DisposeAsync();
            }
        }
    }

    /// <summary>Returns true if the connection may continue: without TLS if that is allowed, otherwise after the TLS handshake.</summary>
    private async Task<bool> SecureAsync(ConnectionContext connection)
    {
        if (_tls is null)
            return true;
        if (_plain && await FirstByteAsync(connection) is var first && first != TlsHandshakeRecord)
            return first is not null;
        return await _tls.OpenAsync(connection, Admission);
    }

    /// <summary>Gets the first byte without consuming it; null if there is none.</summary>
    private static async Task<byte?> FirstByteAsync(ConnectionContext connection)
    {
        byte[] first = new byte[1];
        using CancellationTokenSource timeout = new(FirstByteTimeout);
        try
        {
            return await connection.PeekAsync(first, timeout.Token) == 0 ? null : first[0];
        }
        catch (Exception gone) when (gone is IOException or OperationCanceledException or InvalidOperationException)
        {
            return null;
        }
    }
}
