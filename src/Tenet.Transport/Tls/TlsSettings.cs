namespace Tenet.Transport.Tls;

/// <summary>
/// TLS settings with the names of etcd's flags (docs/spec/api.md, 6.2), for a listener and for the connections that the member itself
/// opens. They contain paths. Replaced files take effect without a restart; while one of them cannot be used, all earlier ones stay in force.
/// </summary>
public sealed record TlsSettings
{
    /// <summary>No TLS.</summary>
    public static TlsSettings None { get; } = new();

    /// <summary>
    /// The path of the listener's certificate (PEM, followed by intermediates). It is also used for outgoing connections if <see
    /// cref="ClientCertFile"/> is empty.
    /// </summary>
    public string CertFile { get; init; } = "";

    /// <summary>The path of its private key (PEM, not encrypted).</summary>
    public string KeyFile { get; init; } = "";

    /// <summary>The path of the certificate for outgoing connections; empty means <see cref="CertFile"/>.</summary>
    public string ClientCertFile { get; init; } = "";

    /// <summary>The path of its private key.</summary>
    public string ClientKeyFile { get; init; } = "";

    /// <summary>
    /// The path of the trusted CA certificates (PEM). If it is set, a listener requires client certificates.
    /// Empty means those of the system.
    /// </summary>
    public string TrustedCaFile { get; init; } = "";

    /// <summary>True to require client certificates and to use their common name as the user name.</summary>
    public bool ClientCertAuth { get; init; }

    /// <summary>The path of one or more lists of revoked certificates (DER or PEM). It needs <see cref="CertFile"/>.</summary>
    public string CrlFile { get; init; } = "";

    /// <summary>The common names that are accepted in certificates of the other side; empty accepts all.</summary>
    public IReadOnlyList<string> AllowedCommonNames { get; init; } = [];

    /// <summary>Host names and addresses; a certificate of the other side must be valid for one of them. Empty accepts all.</summary>
    public IReadOnlyList<string> AllowedHostnames { get; init; } = [];

    /// <summary>True to accept client certificates from any address.</summary>
    public bool SkipClientSanVerification { get; init; }

    /// <summary>The name that a server's certificate must be valid for; empty means the host that was connected to.</summary>
    public string ServerName { get; init; } = "";

    /// <summary>True to accept any server certificate. Needed for self-signed certificates of members.</summary>
    public bool SkipServerVerification { get; init; }

    /// <summary>
    /// The allowed cipher suites of TLS 1.2 with Go's names; empty lets the system choose. Those of TLS 1.3 are always allowed.
    /// </summary>
    public IReadOnlyList<string> CipherSuites { get; init; } = [];

    /// <summary>The lowest version: <c>TLS1.2</c>, <c>TLS1.3</c>, or empty for TLS 1.2.</summary>
    public string MinVersion { get; init; } = "";

    /// <summary>The highest version: <c>TLS1.2</c>, <c>TLS1.3</c>, or empty for the highest available.</summary>
    public string MaxVersion { get; init; } = "";

    /// <summary>True if the URI of a certificate takes the place of its common name, as a user and in <see cref="AllowedCommonNames"/>.</summary>
    internal bool UriIsName { get; init; }

    /// <summary>True if there is no certificate, so that a listener cannot use TLS.</summary>
    public bool IsEmpty => CertFile.Length == 0 && KeyFile.Length == 0;

    /// <summary>Formats the settings as in etcd's log lines.</summary>
    public override string ToString() =>
        $"cert = {CertFile}, key = {KeyFile}, client-cert={ClientCertFile}, client-key={ClientKeyFile}, trusted-ca = {TrustedCaFile}, "
        + $"client-cert-auth = {(ClientCertAuth ? "true" : "false")}, crl-file = {CrlFile}";
}
