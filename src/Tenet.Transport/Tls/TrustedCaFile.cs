using System.Security.Cryptography;
using System.Text;
using Tenet.Foundation.Certificates.Verification;

namespace Tenet.Transport.Tls;

/// <summary>Reads the file of trusted CA certificates.</summary>
internal static class TrustedCaFile
{
    /// <summary>Gets the verifier for a file; for an empty name, that of the system.</summary>
    /// <exception cref="TlsSettingsException">The file cannot be read, or contains a block that is not a certificate.</exception>
    public static CertificateVerifier Load(string file)
    {
        try
        {
            return file.Length == 0 ? CertificateVerifier.OfSystem : CertificateVerifier.OfPem(Encoding.UTF8.GetString(TlsFiles.Read(file)));
        }
        catch (Exception failure) when (failure is IOException or CryptographicException)
        {
            throw new TlsSettingsException(failure is IOException ? failure.Message : $"{file}: {failure.Message}", failure);
        }
    }
}
