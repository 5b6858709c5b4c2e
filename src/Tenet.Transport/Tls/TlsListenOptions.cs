using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Tenet.Transport.Tls;

/// <summary>Configures Kestrel for connections whose TLS handshake is done already.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class TlsListenOptions
{
    /// <summary>Ends TLS when Kestrel has finished with a connection.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static void EndTls(this ListenOptions listen) => listen.Use(next => async connection =>
    {
        TlsSession? session = connection.Features.Get<TlsSession>();
        if (session is not null && connection.Features.Get<IConnectionLifetimeNotificationFeature>() is { } lifetime)
            session.Drain = lifetime.RequestClose;
        try
        {
            await next(connection);
        }
        finally
        {
            if (session is not null)
                await session.CloseAsync();
        }
    });
}
