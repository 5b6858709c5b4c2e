using System.Net.Sockets;
using System.Security.Authentication;

namespace Tenet.Foundation.Net;

/// <summary>
/// Says why an HTTP call to another member has failed, with the texts of Go programs where they have one. The runtime's outer exception names no cause.
/// </summary>
internal static class FailedCall
{
    public const string TimedOut = "i/o timeout";

    /// <param name="failure">What sending the request or reading its answer threw.</param>
    /// <param name="url">The URL that was called.</param>
    public static string Describe(Exception failure, string url)
    {
        Uri.TryCreate(url, UriKind.Absolute, out Uri? target);
        string member = $"the member at {target?.Authority ?? url}";
        if (TlsAlerts.Find(failure) is { } alert)
            return $"{alert}; {member} has refused the TLS connection, and its log has the reason";
        if (TlsProblem(failure) is { } problem)
            return problem;
        Exception cause = failure.GetBaseException();
        if (cause is TimeoutException or OperationCanceledException || failure is OperationCanceledException)
            return TimedOut;
        if (cause is SocketException { SocketErrorCode: SocketError.HostNotFound or SocketError.NoData or SocketError.TryAgain } lookup)
            return $"lookup {target?.Host ?? url}: {OfSocket(lookup)}";
        if (HowClosed(cause) is not { } end)
            return cause is SocketException socket ? OfSocket(socket) : cause.Message;

        // Tenet checks a caller's certificate after the handshake, and cannot send an alert then.
        return target?.Scheme is "https" or "unixs"
            ? $"{end}; {member} closed the TLS connection. If that repeats, it may refuse the caller's certificate: its log has the reason, in a line \"rejected connection\""
            : $"{end}; {member} closed the connection. If that repeats, it may be starting, or its URL may need https";
    }

    /// <summary>The words for an error of a socket.</summary>
    public static string OfSocket(SocketException failure) => failure.SocketErrorCode switch
    {
        SocketError.ConnectionRefused => "connection refused",
        // NotConnected: the connection was reset before its first use.
        SocketError.ConnectionReset or SocketError.NotConnected => "connection reset by peer",
        SocketError.Shutdown => "broken pipe",
        SocketError.TimedOut => "connection timed out",
        SocketError.HostUnreachable => "no route to host",
        SocketError.NetworkUnreachable => "network is unreachable",
        SocketError.AddressNotAvailable => "cannot assign requested address",
        SocketError.AccessDenied => "permission denied",
        SocketError.HostNotFound or SocketError.NoData => "no such host",
        SocketError.TryAgain => "server misbehaving",
        // Texts of the operating system.
        _ => failure.Message,
    };

    /// <summary>Finds what this side's check of the handshake has objected to.</summary>
    private static string? TlsProblem(Exception failure)
    {
        for (Exception? cause = failure; cause is not null; cause = cause.InnerException)
        {
            if (cause is HttpRequestException)
                continue;
            if (cause.Message.StartsWith("tls: ", StringComparison.Ordinal) || (cause is IOException { InnerException: AuthenticationException } && cause.Message != "EOF"))
                return cause.Message;
            if (cause is AuthenticationException)
                return $"tls: {cause.GetBaseException().Message}";
        }

        return null;
    }

    /// <returns>Null unless the other side has ended the connection.</returns>
    private static string? HowClosed(Exception cause) => cause switch
    {
        SocketException { SocketErrorCode: SocketError.ConnectionReset or SocketError.NotConnected or SocketError.Shutdown } socket => OfSocket(socket),
        EndOfStreamException or HttpIOException { HttpRequestError: HttpRequestError.ResponseEnded } => "EOF",
        IOException when cause.Message.Contains("unexpected EOF", StringComparison.Ordinal) => "EOF",
        _ => null,
    };
}
