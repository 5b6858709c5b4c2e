using System.Net;
using System.Net.Sockets;
using Tenet.Foundation.Guests;
using Tenet.Foundation.Net;

namespace Tenet.Peer;

/// <summary>
/// Resolves the names of peers. If the name server hangs or fails, a peer is dialled at the address to which a stream is open. Otherwise Raft would go on
/// over its streams, while a follower that needs a new connection could not forward renewals. The leases of its healthy clients would end.
/// </summary>
internal sealed class PeerAddresses
{
    /// <summary>The name server comes first, because it knows of a move before the old stream has timed out.</summary>
    private static readonly TimeSpan LookupWait = TimeSpan.FromMilliseconds(250);

    private readonly Lock _lock = new();
    private readonly List<(string Host, IPAddress Address, Socket Socket)> _streams = [];

    /// <summary>Knows only the lookups of connected peers. A peer that is down may well have no name.</summary>
    public SinkHealth Health { get; } = new(Sink.Names);

    public void OnStreamOpened(string host, Socket socket)
    {
        if (AddressOf(socket) is not { } address)
            return;
        lock (_lock)
        {
            _streams.RemoveAll(static stream => !stream.Socket.Connected);
            _streams.Add((host, address, socket));
        }
    }

    /// <inheritdoc cref="HostDialer.ResolveAsync"/>
    public async Task<IPAddress[]> ResolveAsync(HostDialer dialer, string host, CancellationToken cancellation)
    {
        if (IPAddress.TryParse(host, out _) || Connected(host) is not { } known)
            return await dialer.ResolveAsync(host, cancellation);
        Task<IPAddress[]?> lookup = TryResolveAsync(dialer, host);
        await ((Task)lookup.WaitAsync(LookupWait, cancellation)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return (lookup.IsCompleted ? await lookup : null) ?? [known];
    }

    private static IPAddress? AddressOf(Socket socket)
    {
        try
        {
            return (socket.RemoteEndPoint as IPEndPoint)?.Address;
        }
        catch (SocketException)
        {
            // The peer has reset the connection already, which its first use reports.
            return null;
        }
    }

    private IPAddress? Connected(string host)
    {
        lock (_lock)
            return _streams.FindLast(stream => stream.Host == host && stream.Socket.Connected).Address;
    }

    /// <summary>It outlasts its caller, and ends when the system's resolver gives up.</summary>
    private async Task<IPAddress[]?> TryResolveAsync(HostDialer dialer, string host)
    {
        try
        {
            IPAddress[] addresses = await dialer.ResolveAsync(host, CancellationToken.None);
            Health.EndWrite(problem: null);
            return addresses;
        }
        catch (SocketException failure)
        {
            // A pod loses its name before it stops, and that is no fault of the name server.
            Health.EndWrite(failure.SocketErrorCode is SocketError.HostNotFound or SocketError.NoData ? null : $"lookup {host}: {failure.Message}");
            return null;
        }
    }
}
