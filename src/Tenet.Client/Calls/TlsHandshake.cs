using System.Net.Security;

namespace Tenet.Client.Calls;

/// <summary>Opens TLS with .NET's own settings, on a connection that HttpClient does not manage.</summary>
internal static class TlsHandshake
{
    public static async Task<Stream> RunAsync(Stream stream, SslClientAuthenticationOptions tls, string serverName, CancellationToken cancellation)
    {
        SslStream secured = new(stream);
        await secured.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions
            {
                AllowRenegotiation = tls.AllowRenegotiation,
                AllowTlsResume = tls.AllowTlsResume,
                ApplicationProtocols = [SslApplicationProtocol.Http2],
                CertificateChainPolicy = tls.CertificateChainPolicy,
                CertificateRevocationCheckMode = tls.CertificateRevocationCheckMode,
                CipherSuitesPolicy = tls.CipherSuitesPolicy,
                ClientCertificateContext = tls.ClientCertificateContext,
                ClientCertificates = tls.ClientCertificates,
                EnabledSslProtocols = tls.EnabledSslProtocols,
                EncryptionPolicy = tls.EncryptionPolicy,
                LocalCertificateSelectionCallback = tls.LocalCertificateSelectionCallback,
                RemoteCertificateValidationCallback = tls.RemoteCertificateValidationCallback,
                TargetHost = serverName,
            },
            cancellation).ConfigureAwait(false);
        if (secured.NegotiatedApplicationProtocol != SslApplicationProtocol.Http2)
            throw new IOException("the server does not speak HTTP/2");
        return secured;
    }
}
