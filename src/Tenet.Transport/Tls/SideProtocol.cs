namespace Tenet.Transport.Tls;

/// <summary>
/// A protocol that shares a TLS port, chosen by ALPN. It does its own handshake and its own checks, and its connections never reach what the port
/// serves otherwise. A whole conversation counts as a handshake, with the same limits of number and time.
/// </summary>
/// <param name="Name">The name that its callers offer.</param>
/// <param name="ServeAsync">Gets the connection before TLS, and the caller's address.</param>
internal sealed record SideProtocol(string Name, Func<Stream, string, CancellationToken, Task> ServeAsync);
