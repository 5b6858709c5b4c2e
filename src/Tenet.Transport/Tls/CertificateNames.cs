using Tenet.Foundation.Certificates.Verification;

namespace Tenet.Transport.Tls;

/// <summary>Finds the name of a verified certificate, and applies the lists of allowed names.</summary>
internal static class CertificateNames
{
    public const string NotAllowed = "client certificate authentication failed";

    /// <summary>Gets the name that stands for the holder, as a user and on the allow list; empty if there is none.</summary>
    /// <remarks>If URIs are names, a common name cannot pose as a URI, nor a URI as a common name. Several URIs name nobody, as in SPIFFE.</remarks>
    public static string NameOf(TlsSettings settings, Certificate certificate)
    {
        if (!settings.UriIsName)
            return certificate.CommonName;
        return certificate.Names.Uris switch
        {
            [] when !IsUri(certificate.CommonName) => certificate.CommonName,
            [var only] when IsUri(only) => only,
            _ => "",
        };
    }

    /// <summary>True if the certificate has one of the names that the settings require.</summary>
    public static bool IsAllowed(TlsSettings settings, Certificate certificate)
    {
        if (settings.AllowedCommonNames.Count > 0)
            return settings.AllowedCommonNames.Contains(NameOf(settings, certificate));
        return settings.AllowedHostnames.Count == 0 || settings.AllowedHostnames.Any(certificate.Names.Cover);
    }

    /// <summary>True if a server's certificate names no host, and its URI is on the allow list. That URI then takes the place of the host.</summary>
    public static bool IsKnownByUriAlone(TlsSettings settings, Certificate certificate) =>
        settings.UriIsName && certificate.Names is { Dns.Count: 0, Addresses.Count: 0, Uris: [var uri] } && IsUri(uri) && settings.AllowedCommonNames.Contains(uri);

    private static bool IsUri(string name) => name.Contains("://", StringComparison.Ordinal);
}
