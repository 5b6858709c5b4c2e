using Tenet.Foundation.Certificates.Verification;

namespace Tenet.Transport.Tls;

/// <summary>Applies the lists of allowed names to a verified certificate.</summary>
internal static class CertificateNames
{
    public const string NotAllowed = "client certificate authentication failed";

    /// <summary>True if the certificate has one of the names that the settings require.</summary>
    public static bool IsAllowed(TlsSettings settings, Certificate certificate)
    {
        if (settings.AllowedCommonNames.Count > 0)
            return settings.AllowedCommonNames.Contains(certificate.CommonName);
        return settings.AllowedHostnames.Count == 0 || settings.AllowedHostnames.Any(certificate.Names.Cover);
    }
}
