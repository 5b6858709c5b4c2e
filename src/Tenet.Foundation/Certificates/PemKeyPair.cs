using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Tenet.Foundation.Certificates;

/// <summary>Reads a certificate, its intermediate certificates and its key from PEM text.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class PemKeyPair
{
    internal const string Mismatch = "tls: private key does not match public key";

    private const string Unreadable = "tls: failed to parse private key";
    private const string Ed25519 = "1.3.101.112";
    private const string Ed448 = "1.3.101.113";
    private const string Rsa = "1.2.840.113549.1.1.1";

    /// <summary>Creates the context for TLS handshakes from the first certificate and the intermediates after it.</summary>
    /// <param name="certificates">The certificates, starting with that of the key.</param>
    /// <param name="key">The key, without a passphrase.</param>
    /// <exception cref="FormatException">The certificates or the key cannot be used. The message is Go's where Go has one.</exception>
    public static SslStreamCertificateContext Read(string certificates, string key) => Read(certificates, key, caNames: null);

    /// <summary>The same, for a server whose handshakes name these CAs.</summary>
    internal static SslStreamCertificateContext Read(string certificates, string key, SslCertificateTrust? caNames)
    {
        if (!PemEncoding.TryFind(certificates, out _))
            throw new FormatException("tls: failed to find any PEM data in certificate input");
        if (!PemEncoding.TryFind(key, out _))
            throw new FormatException("tls: failed to find any PEM data in key input");
        List<byte[]> chain = PemBlocks.Decode(certificates, "CERTIFICATE");
        if (chain.Count == 0)
            throw new FormatException("tls: failed to find \"CERTIFICATE\" PEM block in certificate input");
        X509Certificate2Collection intermediates = [.. chain.Skip(1).Select(Load)];
        X509Certificate2 leaf;
        try
        {
            leaf = X509Certificate2.CreateFromPem(certificates, key);
        }
        catch (Exception failure) when (failure is ArgumentException or CryptographicException)
        {
            using X509Certificate2 alone = Load(chain[0]);
            string algorithm = alone.GetKeyAlgorithm();
            if (algorithm is Ed25519 or Ed448)
                throw new FormatException($"tls: {(algorithm == Ed25519 ? nameof(Ed25519) : nameof(Ed448))} keys are not supported: use a certificate with an ECDSA or RSA key");
            throw new FormatException(ProblemOf(alone, key, failure), failure);
        }

        return SslStreamCertificateContext.Create(Usable(leaf), intermediates, offline: true, caNames);
    }

    private static X509Certificate2 Load(byte[] certificate)
    {
        try
        {
            return X509CertificateLoader.LoadCertificate(certificate);
        }
        catch (CryptographicException failure)
        {
            throw new FormatException("x509: malformed certificate", failure);
        }
    }

    /// <summary>Finds the reason, because the runtime has the same exception for every mistake, and for a failure of the system's cryptography.</summary>
    internal static string ProblemOf(X509Certificate2 certificate, string key, Exception failure)
    {
        if (key.Contains("-----BEGIN ENCRYPTED PRIVATE KEY", StringComparison.Ordinal) || key.Contains("Proc-Type: 4,ENCRYPTED", StringComparison.Ordinal))
            return $"{Unreadable}: it is encrypted, and only keys without a passphrase can be read";
        if (!key.Contains("PRIVATE KEY-----", StringComparison.Ordinal))
            return Unreadable;
        using var rsa = RSA.Create();
        using var ecdsa = ECDsa.Create();
        bool isForRsa = certificate.GetKeyAlgorithm() == Rsa;
        if (!IsReadBy(isForRsa ? rsa : ecdsa, key))
            return IsReadBy(isForRsa ? ecdsa : rsa, key) ? "tls: private key type does not match public key type" : Unreadable;
        return Differ(certificate.PublicKey, isForRsa ? rsa : ecdsa) ? Mismatch : $"tls: failed to load the key pair: {failure.GetBaseException().Message}";
    }

    /// <summary>Both are encoded by the same code, because one key has several encodings. False if they cannot be compared.</summary>
    private static bool Differ(PublicKey certified, AsymmetricAlgorithm key)
    {
        try
        {
            using AsymmetricAlgorithm? other = key is RSA ? certified.GetRSAPublicKey() : certified.GetECDsaPublicKey();
            return other is null || !other.ExportSubjectPublicKeyInfo().AsSpan().SequenceEqual(key.ExportSubjectPublicKeyInfo());
        }
        catch (Exception failure) when (failure is CryptographicException or PlatformNotSupportedException)
        {
            return false;
        }
    }

    private static bool IsReadBy(AsymmetricAlgorithm algorithm, string key)
    {
        try
        {
            algorithm.ImportFromPem(key);
            return true;
        }
        catch (Exception failure) when (failure is ArgumentException or CryptographicException)
        {
            return false;
        }
    }

    /// <summary>Windows cannot use a key for TLS that exists only in memory.</summary>
    private static X509Certificate2 Usable(X509Certificate2 certificate)
    {
        if (!OperatingSystem.IsWindows())
            return certificate;
        using (certificate)
            return X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), null);
    }
}
