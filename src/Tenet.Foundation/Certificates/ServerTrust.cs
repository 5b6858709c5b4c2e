using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Tenet.Foundation.Certificates.Verification;

namespace Tenet.Foundation.Certificates;

/// <summary>Creates a caller's TLS settings, in which <see cref="CertificateVerifier"/> alone decides whether the server is trusted.</summary>
internal static class ServerTrust
{
    public const string NoCertificate = "the server showed no certificate";

    /// <summary>Trusts the system's CAs.</summary>
    public static SslClientAuthenticationOptions OfSystem() => Of(static () => CertificateVerifier.OfSystem);

    /// <summary>Trusts the CAs of a file, which is read again for each handshake.</summary>
    /// <exception cref="TrustException">The file cannot be read, or has no certificate.</exception>
    public static SslClientAuthenticationOptions OfFile(string path)
    {
        Trust trust = new(new TrustFiles("", "", path), static _ => { });
        if (trust.Current.Verifier.IsEmpty)
            throw new TrustException(TrustPart.Cas, $"{path} has no certificate in PEM format");
        return Of(() => trust.Refresh().Verifier);
    }

    public static SslClientAuthenticationOptions Of(Func<CertificateVerifier> verifier) => new()
    {
        CertificateChainPolicy = CertificateVerifier.HandshakePolicy(),
        RemoteCertificateValidationCallback = (sender, certificate, chain, _) =>
        {
            if (certificate is not X509Certificate2 leaf || chain is null)
                throw new ServerNotBelievedException($"tls: {NoCertificate}");
            Verdict verdict = verifier().OfServer(leaf, chain, ((SslStream)sender).TargetHostName, TimeProvider.System.GetUtcNow());
            if (!verdict.IsTrusted)
                throw new ServerNotBelievedException(verdict.Problem);
            return verdict.IsTrusted;
        },
    };
}

/// <summary>The server's certificate is not trusted. The message is meant for users.</summary>
internal sealed class ServerNotBelievedException(string message) : AuthenticationException(message);
