using System.Security.Authentication;
using Tenet.Foundation.Net;

namespace Tenet.Transport.Tls;

/// <summary>Describes why a handshake failed, with the texts of etcd's log lines.</summary>
internal static class TlsFailures
{
    public const string EndOfFile = "EOF";
    public const string NotTls = "tls: first record does not look like a TLS handshake";

    public static string Text(Exception failure)
    {
        if (TlsAlerts.Find(failure) is { } alert)
            return alert;
        if (failure.Message.Contains("unexpected EOF", StringComparison.Ordinal) || failure is OperationCanceledException or EndOfStreamException)
            return EndOfFile;
        // The runtime interprets the first bytes as a TLS record header, whatever they are.
        if (failure.Message.Contains("frame size", StringComparison.Ordinal) || failure.Message.Contains("frame was received", StringComparison.Ordinal))
            return NotTls;
        return failure is AuthenticationException && failure.InnerException is { } inner ? $"tls: {inner.GetBaseException().Message}" : failure.Message;
    }
}
