using Microsoft.AspNetCore.Connections;

namespace Tenet.Transport.Listening;

/// <summary>Decides whether a connection gets a TLS handshake; null turns it away.</summary>
/// <param name="connection">The connection. Nothing has been read from it.</param>
/// <param name="protocols">The application protocols that its client offers.</param>
internal delegate AdmissionTicket? AdmissionCheck(ConnectionContext connection, IReadOnlyList<string> protocols);

/// <summary>A feature of a connection that was admitted.</summary>
/// <param name="Queue">Where its handshake waits. Queues take turns.</param>
/// <param name="Slot">What it holds. <see cref="Port"/> frees it if the connection is not opened.</param>
internal sealed record AdmissionTicket(int Queue, IDisposable Slot);
