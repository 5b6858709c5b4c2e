using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Tenet.Foundation.Certificates;

namespace Tenet.Client.Calls;

/// <summary>Checks the certificates of servers, and says what is wrong with those that it refuses.</summary>
internal static class ServerCertificate
{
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
            return ServerTrust.NoCertificate;
        string? problem = chain is not null && (errors & SslPolicyErrors.RemoteCertificateChainErrors) != 0
            ? ChainProblem.Text(ChainProblem.FlagsOf(chain), leaf, TimeProvider.System.GetUtcNow())
            : null;
        return $"failed to verify certificate: {problem ?? $"x509: certificate is not valid for {name}"}";
    }
}
