using Microsoft.AspNetCore.Connections;
using Tenet.Protocol.Accounting;
using Tenet.Transport.Listening;
using Tenet.Transport.Tls;

namespace Tenet.Rpc.Listening;

/// <summary>Gives connections their accounts.</summary>
internal static class ConnectionAccounts
{
    /// <summary>Opens the account of a connection and makes it a feature. Call <see cref="ConnectionAccount.Closed"/> at the end.</summary>
    public static ConnectionAccount Connect(this UsageLedger usage, ConnectionContext connection, Action close)
    {
        TlsSession? tls = connection.Features.Get<TlsSession>();
        string? name = tls?.CommonName ?? tls?.DisplayName;
        var slot = (ConnectionSlot?)connection.Features.Get<AdmissionTicket>()?.Slot;
        ConnectionAccount account = usage.Connect(connection.RemoteEndPoint, name, isTls: tls is not null, close, slot);
        connection.Features.Set(account);
        return account;
    }
}
