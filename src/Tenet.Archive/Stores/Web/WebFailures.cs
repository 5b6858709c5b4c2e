using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Tenet.Foundation.Net;

namespace Tenet.Archive;

/// <summary>Whether another attempt may help.</summary>
internal enum FailureKind
{
    /// <summary>It would fail the same way.</summary>
    Lasting,

    /// <summary>Nothing has moved for the time limit.</summary>
    Silent,

    /// <summary>The connection was refused or lost, or the request or its answer was spoilt on the way.</summary>
    Broken,

    /// <summary>The store asks to come back later.</summary>
    Busy,
}

/// <summary>The store has reported success, but its answer lacks what the request was for.</summary>
internal sealed class SpoiltAnswerException(string message, Exception? cause = null) : Exception(message, cause);

/// <summary>A request could not be signed.</summary>
internal sealed class CredentialsException(string message, Exception? cause = null) : Exception(message, cause);

/// <summary>The failures that all object stores share: those of HTTP, TLS and the network.</summary>
internal static class WebFailures
{
    public const string BusyAdvice = ". The server is busy or failing: try again later";

    private const int MessageCharsMax = 600;

    private static string ProxyAdvice => WebProxies.OfProcess.IsEmpty ? "" : ". A web proxy is set: check its URL and password, or add the store to NO_PROXY";

    public static FailureKind KindOfStatus(HttpStatusCode status) => (int)status is 408 or 429 or 500 or 502 or 503 or 504 ? FailureKind.Busy : FailureKind.Lasting;

    /// <summary>For a failure without an answer.</summary>
    public static FailureKind KindOfTransport(Exception failure)
    {
        if (Find<AuthenticationException>(failure) is not null)
            return FailureKind.Lasting;
        if (Find<TimeoutException>(failure) is not null)
            return FailureKind.Silent;
        return Find<HttpRequestException>(failure) is not null || Find<SocketException>(failure) is not null
            || Find<IOException>(failure) is not (null or FileNotFoundException or DirectoryNotFoundException)
            ? FailureKind.Broken
            : FailureKind.Lasting;
    }

    /// <param name="failure">The failure of the handshake.</param>
    /// <param name="variable">The variable that names a private CA.</param>
    public static string DescribeTls(AuthenticationException failure, string variable) =>
        $"TLS failed: {Innermost(failure)}. The endpoint must speak TLS and have a certificate for its name; if a private authority has signed that, name the authority's file in {variable}";

    /// <param name="failure">A failure without an answer.</param>
    /// <param name="settings">The settings from which the server's address comes.</param>
    public static string DescribeTransport(Exception failure, string settings)
    {
        if (Find<TimeoutException>(failure) is { } silent)
            return $"{Line(silent.Message)}. Check the server and the network{ProxyAdvice}";
        if (Find<HttpRequestException>(failure) is { HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError } unreachable)
            return $"no connection: {Line(unreachable.Message)}. Check {settings}, and that the server runs{ProxyAdvice}";
        if (Find<HttpRequestException>(failure) is { HttpRequestError: HttpRequestError.ProxyTunnelError } tunnel)
            return $"the web proxy opens no tunnel ({tunnel.StatusCode?.ToString() ?? Innermost(tunnel)}){ProxyAdvice}";
        return KindOfTransport(failure) == FailureKind.Broken ? $"the connection failed: {Innermost(failure)}" : Innermost(failure);
    }

    public static T? Find<T>(Exception? failure)
        where T : Exception => failure is null ? null : failure as T ?? Find<T>(failure.InnerException);

    /// <summary>Makes a server's text one line of limited length, without control characters.</summary>
    public static string Line(string message)
    {
        string plain = string.Concat(message.Select(static letter => char.IsControl(letter) ? '\n' : letter));
        string line = string.Join(' ', plain.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)).TrimEnd('.');

        // Cut between words: a part of a secret would not be recognized and hidden.
        return line.Length <= MessageCharsMax ? line : line[..Math.Max(0, line.LastIndexOf(' ', MessageCharsMax))] + " …";
    }

    /// <summary>Takes the secrets out of a message: a server may quote a request in its refusal.</summary>
    public static string Hide(string message, params ReadOnlySpan<string?> secrets)
    {
        foreach (string? secret in secrets)
        {
            // A made-up secret of a few letters would blot out parts of words.
            if (secret is { Length: >= 8 })
                message = message.Replace(secret, "***", StringComparison.Ordinal);
        }

        return message;
    }

    private static string Innermost(Exception failure) => Line(failure.GetBaseException().Message);
}
