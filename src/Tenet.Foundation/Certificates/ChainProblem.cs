using System.Globalization;
using System.Security.Cryptography.X509Certificates;

namespace Tenet.Foundation.Certificates;

/// <summary>Describes why a certificate is not trusted, with Go's texts.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ChainProblem
{
    private const string Instant = "yyyy-MM-ddTHH:mm:ssZ";

    /// <summary>Gets all problems of a chain.</summary>
    public static X509ChainStatusFlags FlagsOf(X509Chain chain) =>
        chain.ChainStatus.Aggregate(X509ChainStatusFlags.NoError, static (flags, status) => flags | status.Status);

    /// <summary>Gets the most important problem; null if there is none.</summary>
    /// <param name="flags">The problems of the certificate's chain.</param>
    /// <param name="leaf">The certificate.</param>
    /// <param name="now">The time of the check.</param>
    public static string? Text(X509ChainStatusFlags flags, X509Certificate2 leaf, DateTimeOffset now)
    {
        if (flags == X509ChainStatusFlags.NoError)
            return null;
        if ((flags & X509ChainStatusFlags.NotTimeValid) != 0)
        {
            bool over = now > leaf.NotAfter;
            string bound = (over ? leaf.NotAfter : leaf.NotBefore).ToUniversalTime().ToString(Instant, CultureInfo.InvariantCulture);
            string time = now.UtcDateTime.ToString(Instant, CultureInfo.InvariantCulture);
            return $"x509: certificate has expired or is not yet valid: current time {time} is {(over ? "after" : "before")} {bound}";
        }

        if ((flags & (X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot | X509ChainStatusFlags.NotSignatureValid)) != 0)
            return "x509: certificate signed by unknown authority";
        return (flags & X509ChainStatusFlags.NotValidForUsage) != 0 ? "x509: certificate specifies an incompatible key usage" : $"x509: {flags}";
    }
}
