using System.Net;
using Microsoft.AspNetCore.Connections;
using Tenet.Protocol.Accounting;
using Tenet.Transport.Listening;
using Tenet.Transport.Tls;

namespace Tenet.Rpc.Listening;

/// <summary>Gets slots for the connections of one port, by what their first bytes and their addresses show.</summary>
internal sealed class PortAdmission(ConnectionAdmission admission, RpcListener listener)
{
    private long TlsBytes => listener.Tls is { UsesSslStream: true } ? ConnectionAdmission.SslStreamSlotBytes : ConnectionAdmission.TlsSlotBytes;

    /// <inheritdoc cref="AdmissionCheck"/>
    public AdmissionTicket? AdmitTls(ConnectionContext connection, IReadOnlyList<string> protocols)
    {
        bool isGrpc = protocols.Contains("h2") && !protocols.Contains("http/1.1");
        if (isGrpc && listener.TurnsAwayGrpc)
            return null;
        return Admit(connection, protocols.Contains(OperatorProtocol.Name) ? ClientClass.Operator : ClassOf(connection, isGrpc), TlsBytes);
    }

    /// <summary>Gives a connection without TLS its ticket; false if it is turned away.</summary>
    public bool TryAdmitPlain(ConnectionContext connection, bool isGrpc)
    {
        AdmissionTicket? ticket = Admit(connection, ClassOf(connection, isGrpc), ConnectionAdmission.PlainSlotBytes);
        connection.Features.Set(ticket);
        return ticket is not null;
    }

    private static IPAddress AddressOf(EndPoint? end) => (end as IPEndPoint)?.Address ?? IPAddress.Loopback;

    private ClientClass ClassOf(ConnectionContext connection, bool isGrpc)
    {
        if (listener.Kind == ListenerKind.Metrics)
            return ClientClass.Metrics;
        if (!isGrpc)
            return ClientClass.Http;
        return AddressOf(connection.RemoteEndPoint).Equals(AddressOf(connection.LocalEndPoint)) ? ClientClass.Probe : ClientClass.Grpc;
    }

    private AdmissionTicket? Admit(ConnectionContext connection, ClientClass kind, long bytes)
    {
        SpareConnection? spare = connection.Features.Get<SpareConnection>();
        if (admission.TryAdmit(kind, AddressOf(connection.RemoteEndPoint), bytes, connection.Abort, isSpare: spare is not null) is not { } slot)
            return null;
        spare?.IsAdmitted = true;
        return new AdmissionTicket((int)slot.Class, slot);
    }
}
