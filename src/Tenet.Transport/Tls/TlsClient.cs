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
    private readonly ILog _log;
    private readonly KeyPairFiles? _pair;
    private readonly CertificateVerifier _trusted;
    private readonly CipherSuitesPolicy? _suites;

    /// <summary>Reads all files once, so that invalid ones are reported at start.</summary>
    /// <exception cref="TlsSettingsException">The settings contradict each other, or a file is invalid.</exception>
    public TlsClient(TlsSettings settings, ILog log)
    {
        if (!settings.IsEmpty)
            TlsChecks.Check(settings);
        _settings = settings;
        _log = log;
        (string certFile, string keyFile) = settings.ClientCertFile.Length > 0 ? (settings.ClientCertFile, settings.ClientKeyFile) : (settings.CertFile, settings.KeyFile);
        _pair = settings.IsEmpty ? null : new KeyPairFiles(certFile, keyFile);
        _trusted = TrustedCaFile.Load(settings.TrustedCaFile);
        _suites = TlsProtocols.Suites(settings);
    }

    /// <summary>Gets the options for one handshake. Get them again for each handshake, because certificates may be replaced.</summary>
    /// <param name="host">The name or address of the host, which its certificate must be valid for.</param>
    /// <param name="protocol">The protocol above TLS.</param>
    /// <remarks>
    /// If the certificate is not trusted, the handshake fails with an <see cref="AuthenticationException"/> that has the reason; the
    /// runtime's own exception does not.
    /// </remarks>
    public SslClientAuthenticationOptions Options(string host, SslApplicationProtocol protocol)
    {
        (SslClientAuthenticationOptions options, Func<string?> problem) = OptionsAndProblem(host, protocol);
        RemoteCertificateValidationCallback isRight = options.RemoteCertificateValidationCallback!;
        options.RemoteCertificateValidationCallback = (sender, certificate, chain, errors) =>
            isRight(sender, certificate, chain, errors) ? true : throw new AuthenticationException(problem());
        return options;
    }

    /// <summary>Does the handshake on a connection.</summary>
    /// <param name="connection">The connection. It is closed together with the returned stream, or if the handshake fails.</param>
    /// <param name="host">The host that was connected to.</param>
    /// <param name="protocol">The protocol above TLS.</param>
    /// <param name="cancellation">Cancels the handshake.</param>
    /// <exception cref="IOException">
    /// The other side is not trusted, or refuses the connection. The message is Go's where Go has one.
    /// </exception>
    public async ValueTask<Stream> OpenAsync(Stream connection, string host, SslApplicationProtocol protocol, CancellationToken cancellation)
    {
        (SslClientAuthenticationOptions options, Func<string?> problem) = OptionsAndProblem(host, protocol);
        SslStream stream = new(connection, leaveInnerStreamOpen: false);
        try
        {
            await stream.AuthenticateAsClientAsync(options, cancellation);
            return stream;
        }
        catch (Exception failure)
        {
            await stream.DisposeAsync();
            if (failure is OperationCanceledException)
                throw;
            throw new IOException(problem() ?? TlsFailures.Text(failure), failure);
        }
    }

    private (SslClientAuthenticationOptions Options, Func<string?> Problem) OptionsAndProblem(string host, SslApplicationProtocol protocol)
    {
        OpenSsl.Require("TLS");
        string name = _settings.ServerName.Length > 0 ? _settings.ServerName : host;
        string? problem = null;
        SslClientAuthenticationOptions options = new()
        {
            TargetHost = name,
            ApplicationProtocols = [protocol],
            ClientCertificateContext = LoadPair(),
            CertificateChainPolicy = CertificateVerifier.HandshakePolicy(),
            CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
            CipherSuitesPolicy = _suites,
            EnabledSslProtocols = TlsProtocols.Versions(_settings),
            RemoteCertificateValidationCallback = (_, certificate, chain, _) => (problem = ProblemOf(name, certificate as X509Certificate2, chain)) is null,
        };
        return (options, () => problem);
    }

    private string? ProblemOf(string name, X509Certificate2? leaf, X509Chain? chain)
    {
        if (leaf is null || chain is null)
            return "tls: the server showed no certificate";
        if (!_settings.SkipServerVerification)
        {
            Verdict verdict = _trusted.OfServer(leaf, chain, name, TimeProvider.System.GetUtcNow());
            if (!verdict.IsTrusted)
                return verdict.Problem;
            return CertificateNames.IsAllowed(_settings, verdict.Leaf) ? null : CertificateNames.NotAllowed;
        }

        // Names are only checked in a verified certificate.
        return _settings.AllowedCommonNames.Count > 0 || _settings.AllowedHostnames.Count > 0 ? CertificateNames.NotAllowed : null;
    }

    private SslStreamCertificateContext? LoadPair()
    {
        try
        {
            return _pair?.Load();
        }
        catch (Exception failure) when (failure is IOException or TlsSettingsException)
        {
            string text = failure is FileNotFoundException ? "failed to find client cert files" : "failed to create client certificate";
            _log.Warn(text, new("cert-file", _pair!.CertFile), new("key-file", _pair.KeyFile), new("error", failure.Message));
            throw failure as IOException ?? new IOException(failure.Message, failure);
        }
    }
}
