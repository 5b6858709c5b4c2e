using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Tenet.Foundation.Certificates;
using Tenet.Foundation.Certificates.Verification;
using Tenet.Foundation.Logging;

namespace Tenet.Transport.Tls;

/// <summary>Does TLS handshakes as a client and verifies the other side (docs/spec/consensus.md, 4.11).</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class TlsClient
{
    private readonly TlsSettings _settings;
    private readonly CipherSuitesPolicy? _suites;

    /// <summary>Reads all files once, so that invalid ones are reported at start.</summary>
    /// <exception cref="TlsSettingsException">The settings contradict each other, or a file is invalid.</exception>
    public TlsClient(TlsSettings settings, ILog log)
        : this(new TrustWatch(settings, log, onlyDials: true))
    {
    }

    /// <summary>Shares the files with listeners and with other dialers.</summary>
    internal TlsClient(TrustWatch watch)
    {
        Watch = watch;
        _settings = watch.Settings;
        _suites = TlsProtocols.Suites(_settings);
    }

    internal TrustWatch Watch { get; }

    /// <summary>
    /// Grows when open connections should be replaced by new ones. They have an earlier certificate, which the other side may soon refuse, or
    /// they may rely on a CA that was dropped.
    /// </summary>
    internal int Generation => Watch.Trust.Current.Generation;

    /// <summary>Gets the options for one handshake. Get them again for each handshake, because certificates may be replaced.</summary>
    /// <param name="host">The name or address of the host, which its certificate must be valid for.</param>
    /// <param name="protocol">The protocol above TLS.</param>
    /// <remarks>
    /// If the certificate is not trusted, the handshake fails with an <see cref="AuthenticationException"/> that has the reason; the
    /// runtime's own exception does not.
    /// </remarks>
    public SslClientAuthenticationOptions Options(string host, SslApplicationProtocol protocol)
    {
        Server server = new();
        SslClientAuthenticationOptions options = Options(host, protocol, server);
        RemoteCertificateValidationCallback isRight = options.RemoteCertificateValidationCallback!;
        options.RemoteCertificateValidationCallback = (sender, certificate, chain, errors) =>
            isRight(sender, certificate, chain, errors) ? true : throw new AuthenticationException(server.Problem);
        return options;
    }

    /// <summary>Does the handshake on a connection. It is closed if the certificate of the other side is revoked later, or loses its CA.</summary>
    /// <param name="connection">The connection. It is closed together with the returned stream, or if the handshake fails.</param>
    /// <param name="host">The host that was connected to.</param>
    /// <param name="protocol">The protocol above TLS.</param>
    /// <param name="cancellation">Cancels the handshake.</param>
    /// <exception cref="IOException">
    /// The other side is not trusted, or refuses the connection. The message is Go's where Go has one.
    /// </exception>
    public async ValueTask<Stream> OpenAsync(Stream connection, string host, SslApplicationProtocol protocol, CancellationToken cancellation)
    {
        Server server = new();
        SslClientAuthenticationOptions options = Options(host, protocol, server);
        TrustedStream stream = new(connection);
        try
        {
            await stream.AuthenticateAsClientAsync(options, cancellation);
            if (server.Admission is (Verdict verdict, TrustState state))
                Watch.Follow(stream, new TrustedConnection(verdict, state, End));
            return stream;
        }
        catch (Exception failure)
        {
            await stream.DisposeAsync();
            if (failure is OperationCanceledException)
                throw;
            throw new IOException(server.Problem ?? TlsFailures.Text(failure), failure);
        }

        void End(string reason)
        {
            if (stream.IsClosed)
                return;
            connection.Dispose();
            Watch.Log.Warn("ended outgoing connection", new("host", host), new("error", reason));
        }
    }

    private SslClientAuthenticationOptions Options(string host, SslApplicationProtocol protocol, Server server)
    {
        OpenSsl.Require("TLS");
        string name = _settings.ServerName.Length > 0 ? _settings.ServerName : host;
        return new SslClientAuthenticationOptions
        {
            TargetHost = name,
            ApplicationProtocols = [protocol],
            ClientCertificateContext = Watch.Trust.Refresh().OutgoingPair,
            CertificateChainPolicy = CertificateVerifier.HandshakePolicy(),
            CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
            CipherSuitesPolicy = _suites,
            EnabledSslProtocols = TlsProtocols.Versions(_settings),
            // A resumed session would not show its certificates again, and they may have been revoked since.
            AllowTlsResume = _settings.CrlFile.Length == 0 && Watch.Trust.Revoked is null,
            RemoteCertificateValidationCallback = (_, certificate, chain, _) => (server.Problem = ProblemOf(name, certificate as X509Certificate2, chain, server)) is null,
        };
    }

    private string? ProblemOf(string name, X509Certificate2? leaf, X509Chain? chain, Server server)
    {
        if (leaf is null || chain is null)
            return "tls: the server showed no certificate";

        // Names are only checked in a verified certificate.
        if (_settings.SkipServerVerification)
            return _settings.AllowedCommonNames.Count > 0 || _settings.AllowedHostnames.Count > 0 ? CertificateNames.NotAllowed : null;
        TrustState state = Watch.Trust.Current;
        Verdict verdict = state.Verifier.OfServer(leaf, chain, name, Watch.Clock.GetUtcNow(), shown => CertificateNames.IsKnownByUriAlone(_settings, shown));
        if (!verdict.IsTrusted)
            return verdict.Problem;
        if (!CertificateNames.IsAllowed(_settings, verdict.Leaf))
            return CertificateNames.NotAllowed;
        server.Admission = (verdict, state);
        return state.Revocation(verdict);
    }

    /// <summary>The information that a handshake has collected about its server.</summary>
    private sealed class Server
    {
        /// <summary>What has trusted the certificate; null if it was not verified.</summary>
        public (Verdict Verdict, TrustState State)? Admission { get; set; }

        public string? Problem { get; set; }
    }
}
