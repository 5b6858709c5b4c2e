using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Tenet.Foundation.Certificates;
using Tenet.Foundation.Certificates.Verification;

namespace Tenet.Client.Calls;

/// <summary>Checks the certificates of servers, and says what is wrong with those that it refuses.</summary>
internal static class ServerCertificate
{
    private const string NoCertificate = "the server showed no certificate";

    /// <summary>Makes the verifier alone decide in handshakes with these options.</summary>
    public static SslClientAuthenticationOptions VerifiedBy(CertificateVerifier verifier, SslClientAuthenticationOptions options)
    {
        options.CertificateChainPolicy = CertificateVerifier.HandshakePolicy();
        options.RemoteCertificateValidationCallback = (sender, certificate, chain, _) =>
        {
            if (certificate is not X509Certificate2 leaf || chain is null)
                throw new ServerNotBelievedException($"tls: {NoCertificate}");
            Verdict verdict = verifier.OfServer(leaf, chain, ((SslStream)sender).TargetHostName, TimeProvider.System.GetUtcNow());
            if (!verdict.IsTrusted)
                throw new ServerNotBelievedException(verdict.Problem);
            return verdict.IsTrusted;
        };
        return options;
    }

    /// <summary>Accepts exactly what the runtime accepts. For a program's own <see cref="ChannelOptions.Tls"/>, whose chain policy is the runtime's.</summary>
    /// <exception cref="AuthenticationException">
    /// The certificate is not trusted. The message has the reason, with the text of Go programs.
    /// </exception>
    public static bool Check(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        bool isBelieved = errors == SslPolicyErrors.None;
        if (!isBelieved)
            throw new ServerNotBelievedException($"tls: {Problem((sender as SslStream)?.TargetHostName, certificate, chain, errors)}");
        return isBelieved;
    }

    private static string Problem(string? name, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (certificate is not X509Certificate2 leaf)
            return NoCertificate;
        string? problem = chain is not null && (errors & SslPolicyErrors.RemoteCertificateChainErrors) != 0
            ? ChainProblem.Text(ChainProblem.FlagsOf(chain), leaf, TimeProvider.System.GetUtcNow())
            : null;
        return $"failed to verify certificate: {problem ?? $"x509: certificate is not valid for {name}"}";
    }
}
