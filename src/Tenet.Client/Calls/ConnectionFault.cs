using System.Security.Cryptography.X509Certificates;
using Tenet.Protocol.Findings;

namespace Tenet.Client.Calls;

/// <summary>Why no connection to an endpoint could be opened, in words for people. The text of the exception stays that of Go programs.</summary>
/// <param name="Endpoint">The endpoint, without secrets.</param>
/// <param name="Kind">Decides what the user should try.</param>
/// <param name="Cause">A phrase such as "connection refused".</param>
internal sealed record ConnectionFault(string Endpoint, FaultKind Kind, string Cause)
{
    private const string Unverified = "failed to verify certificate: ";

    /// <summary>Gets the fault behind a failure, also behind a deadline; null if the failure has another reason.</summary>
    public static ConnectionFault? Of(Exception? failure) => failure is null ? null : (failure as CallException)?.Fault ?? Of(failure.InnerException);

    /// <summary>A server that refuses a client often just hangs up. The stage at which it does, and the client's own certificate, then say why.</summary>
    /// <param name="address">What was called.</param>
    /// <param name="stage">How far the connection has come.</param>
    /// <param name="reason">The text of Go programs for the failure.</param>
    /// <param name="client">What this client shows, and whether the endpoint has accepted that before.</param>
    public static ConnectionFault Diagnose(EndpointAddress address, ConnectionStage stage, string reason, ShownClient client)
    {
        bool hasTls = address.Root.Scheme == Uri.UriSchemeHttps;
        bool isRefusal = reason.StartsWith("remote error: ", StringComparison.Ordinal) ? IsAboutClient(reason) : stage == ConnectionStage.Greeting && hasTls;
        (FaultKind kind, string cause) = reason switch
        {
            _ when stage == ConnectionStage.Dialing => (FaultKind.NoServer, reason.Split(": connect: ") is [_, var last] ? last : reason),
            FailureText.TimedOut => (FaultKind.NoServer, "it takes the connection, but does not answer"),
            _ when reason.Split(Unverified) is [_, var problem] => OfServerCertificate(problem),
            _ when isRefusal && client.End is { } end => (FaultKind.ExpiredClient, $"your client certificate {client.Name}has expired at {end.UtcDateTime:s}Z"),
            _ when client.WasAccepted && !reason.Contains("tls:", StringComparison.Ordinal) => (FaultKind.NoServer, $"it closes the connection ({reason})"),
            _ when isRefusal && !client.HasCertificate => (FaultKind.NoClientCertificate, $"it wants a client certificate, and none is given ({reason})"),
            _ when isRefusal => (FaultKind.RefusedClient, $"it does not accept your client certificate {client.Name}({reason})"),
            FailureText.NoHandshake => (FaultKind.HasNoTls, $"it does not speak TLS ({reason})"),

            // A member that waits for its cluster hangs up too, and answers only probes.
            _ when !hasTls => (FaultKind.WantsTls, $"it does not answer without TLS, or is not ready yet ({reason})"),
            _ when !reason.Contains("tls:", StringComparison.Ordinal) => (FaultKind.HasNoTls, $"it does not speak TLS, or is not ready yet ({reason})"),
            _ => (FaultKind.Handshake, reason),
        };
        return new(Phrases.WithoutUrlSecrets(address.Text), kind, cause);
    }

    private static bool IsAboutClient(string alert) =>
        alert.Contains("certificate", StringComparison.Ordinal) || alert.EndsWith("access denied", StringComparison.Ordinal);

    private static (FaultKind, string) OfServerCertificate(string problem) => problem.Contains("unknown authority", StringComparison.Ordinal)
        ? (FaultKind.UnknownCa, $"its certificate is from an unknown CA ({problem})")
        : (FaultKind.BadServerCertificate, $"its certificate is not accepted ({problem})");
}

internal enum FaultKind
{
    NoServer,
    WantsTls,
    HasNoTls,
    UnknownCa,
    BadServerCertificate,
    NoClientCertificate,
    ExpiredClient,
    RefusedClient,

    /// <summary>Any other failure of TLS, such as no common version.</summary>
    Handshake,
}

internal enum ConnectionStage
{
    Dialing,
    Handshake,

    /// <summary>The wait for the server's first frame. With TLS 1.3, a refusal of the client's certificate arrives only here.</summary>
    Greeting,
}

/// <summary>What a client shows to an endpoint.</summary>
/// <param name="HasCertificate">True if it has a certificate.</param>
/// <param name="Name">The certificate's file and a space; empty if it has none.</param>
/// <param name="End">When the certificate has expired; null if it has not.</param>
/// <param name="WasAccepted">True if the endpoint has answered this client before.</param>
internal sealed record ShownClient(bool HasCertificate, string Name, DateTimeOffset? End, bool WasAccepted)
{
    public static ShownClient Of(ChannelOptions options, bool wasAccepted)
    {
        X509Certificate2? certificate = (options.TlsFiles?.Options ?? options.Tls)?.ClientCertificateContext?.TargetCertificate;
        bool hasOther = options.Tls is { ClientCertificates.Count: > 0 } or { LocalCertificateSelectionCallback: not null };
        DateTimeOffset? end = certificate?.NotAfter.ToUniversalTime();
        string name = options.TlsFiles?.CertificateFile is { Length: > 0 } file ? file + " " : "";
        return new(certificate is not null || hasOther, name, end < options.Time.GetUtcNow() ? end : null, wasAccepted);
    }
}
