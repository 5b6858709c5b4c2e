using System.Net.Sockets;
using System.Security.Authentication;
using Tenet.Foundation.Certificates;
using Tenet.Foundation.Net;

namespace Tenet.Client.Calls;

/// <summary>
/// Describes why a connection failed, with the texts of Go programs. The runtime's own texts name its classes, which does not help the user
/// of a tool.
/// </summary>
internal static class FailureText
{
    public const string TimedOut = FailedCall.TimedOut;
    public const string NoHandshake = "tls: first record does not look like a TLS handshake";

    private const string Closed = "EOF";

    public static string Of(Exception failure)
    {
        if (TlsAlerts.Find(failure) is { } alert)
            return alert;
        string? known = null;
        for (Exception? cause = failure; cause is not null; cause = cause.InnerException)
            known = Known(cause) ?? known;
        return known ?? Closed;
    }

    /// <summary>
    /// Gets the text for a known cause; null for causes that only mean that the connection has ended. This includes a cancellation that the caller
    /// did not request: the transport cancels its writes when a connection ends.
    /// </summary>
    private static string? Known(Exception cause) => cause switch
    {
        SocketException socket => FailedCall.OfSocket(socket),
        ServerNotBelievedException or DialException or WebProxyException or FormatException => cause.Message,
        // Our own certificate checks use these texts too.
        AuthenticationException when cause.Message.StartsWith("tls: ", StringComparison.Ordinal) => cause.Message,
        _ when cause.Message.Contains("ca md too weak", StringComparison.Ordinal) =>
            "tls: OpenSSL does not send this client's certificate, because its signature is too weak; sign it with SHA-256",
        _ when cause.Message.Contains("key too small", StringComparison.Ordinal) =>
            "tls: OpenSSL does not send this client's certificate, because a key is too small; use ECDSA, or RSA with 2048 bits",
        TimeoutException => TimedOut,
        // A handshake fails without an inner exception only because of certificate checks.
        AuthenticationException { InnerException: null } => cause.Message.Contains("Callback", StringComparison.Ordinal)
            ? "tls: the program refused the server's certificate"
            : NoHandshake,
        _ => null,
    };
}
