using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Tenet.Foundation.Certificates;

namespace Tenet.Foundation.Tests.Certificates;

/// <summary>What people put into the files of a certificate and its key, and what they are told.</summary>
public sealed class PemKeyPairTests : IDisposable
{
    /// <summary>Made by OpenSSL; nobody has its key.</summary>
    private const string Ed25519 = """
        -----BEGIN CERTIFICATE-----
        MIIBODCB66ADAgECAhQ5cDMzmiy/VYpiKxdcj0COXj1qkDAFBgMrZXAwETEPMA0G
        A1UEAwwGbWVtYmVyMCAXDTI2MTIxODE4MDc1N1oYDzIxMjYxMTI0MTgwNzU3WjAR
        MQ8wDQYDVQQDDAZtZW1iZXIwKjAFBgMrZXADIQC7VCJNsuI/iOEXfFxpc3NitsoG
        Q98FrFdY4c3Y9iuAcKNTMFEwHQYDVR0OBBYEFEbdGylhA6sX4MNWuftptUV/qweu
        MB8GA1UdIwQYMBaAFEbdGylhA6sX4MNWuftptUV/qweuMA8GA1UdEwEB/wQFMAMB
        Af8wBQYDK2VwA0EAzvdD4OEcsgVWO+oSIf2Lhbf7zq4yeiU4AXD6HpzWazx5vUHo
        9Uwz2jHfqNJBAp0LXVA2Bbf5rD3CzM9lC1XZBQ==
        -----END CERTIFICATE-----
        """;

    private static readonly DateTimeOffset From = DateTimeOffset.UtcNow.AddDays(-1);
    private static readonly DateTimeOffset Until = DateTimeOffset.UtcNow.AddDays(1);

    private readonly ECDsa _ecdsa = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly RSA _rsa = RSA.Create(2048);

    [Fact]
    public void All_certificates_of_the_file_are_shown_with_the_first()
    {
        using RSA rootKey = RSA.Create(2048);
        using X509Certificate2 root = Authority("CN=root", rootKey).CreateSelfSigned(From, Until);
        using X509Certificate2 signed = Authority("CN=intermediate", _rsa).Create(root, From, Until, [1]);
        using X509Certificate2 intermediate = signed.CopyWithPrivateKey(_rsa);
        CertificateRequest request = new("CN=member", _ecdsa, HashAlgorithmName.SHA256);
        using X509Certificate2 leaf = request.Create(intermediate.SubjectName, X509SignatureGenerator.CreateForRSA(_rsa, RSASignaturePadding.Pkcs1), From, Until, [2]);
        string file = $"text before it\n{leaf.ExportCertificatePem()}\r\n{intermediate.ExportCertificatePem()}";
        foreach (string key in new[] { _ecdsa.ExportPkcs8PrivateKeyPem(), _ecdsa.ExportECPrivateKeyPem() })
        {
            SslStreamCertificateContext shown = PemKeyPair.Read(file, key);
            Assert.Equal(leaf.Thumbprint, shown.TargetCertificate.Thumbprint);
            Assert.Equal(intermediate.Thumbprint, Assert.Single(shown.IntermediateCertificates).Thumbprint);
        }
    }

    [Fact]
    public void A_key_pair_that_cannot_be_used_is_refused_with_the_reason()
    {
        string certificate = Certificate(_ecdsa);
        string key = _ecdsa.ExportPkcs8PrivateKeyPem();
        using ECDsa other = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        string encrypted = _ecdsa.ExportEncryptedPkcs8PrivateKeyPem("secret", new PbeParameters(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1));
        Refused("tls: failed to find any PEM data in certificate input", "garbage", key);
        Refused("tls: failed to find any PEM data in key input", certificate, "garbage");
        Refused("tls: failed to find \"CERTIFICATE\" PEM block in certificate input", key, key);
        Refused("x509: malformed certificate", "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----", key);
        Refused("tls: private key does not match public key", certificate, other.ExportPkcs8PrivateKeyPem());
        Refused("tls: private key type does not match public key type", certificate, _rsa.ExportPkcs8PrivateKeyPem());
        Refused("tls: private key type does not match public key type", Certificate(_rsa), key);
        Refused("tls: failed to parse private key", certificate, certificate);
        Refused("tls: failed to parse private key", certificate, _ecdsa.ExportSubjectPublicKeyInfoPem());
        Refused("tls: failed to parse private key: it is encrypted, and only keys without a passphrase can be read", certificate, encrypted);
        Refused("tls: Ed25519 keys are not supported: use a certificate with an ECDSA or RSA key", Ed25519, key);
    }

    [Fact]
    public void Keys_that_match_are_not_called_a_mismatch_when_the_system_fails()
    {
        using RSA otherRsa = RSA.Create(2048);
        using ECDsa otherCurve = ECDsa.Create(ECCurve.NamedCurves.nistP384);
        CryptographicException failure = new("the key does not match, or something else", new CryptographicException("the key store is closed"));
        foreach ((AsymmetricAlgorithm key, AsymmetricAlgorithm other) in new (AsymmetricAlgorithm, AsymmetricAlgorithm)[] { (_rsa, otherRsa), (_ecdsa, otherCurve) })
        {
            using X509Certificate2 certificate = X509Certificate2.CreateFromPem(Certificate(key));
            Assert.Equal("tls: failed to load the key pair: the key store is closed", PemKeyPair.ProblemOf(certificate, key.ExportPkcs8PrivateKeyPem(), failure));
            Refused("tls: private key does not match public key", Certificate(key), other.ExportPkcs8PrivateKeyPem());
        }
    }

    public void Dispose()
    {
        _ecdsa.Dispose();
        _rsa.Dispose();
    }

    private static void Refused(string problem, string certificates, string key) =>
        Assert.Equal(problem, Assert.Throws<FormatException>(() => PemKeyPair.Read(certificates, key)).Message);

    private static CertificateRequest Authority(string name, RSA key)
    {
        CertificateRequest request = new(name, key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(certificateAuthority: true, hasPathLengthConstraint: false, 0, critical: true));
        return request;
    }

    private static string Certificate(AsymmetricAlgorithm key)
    {
        CertificateRequest request = key is RSA rsa
            ? new("CN=member", rsa, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)
            : new("CN=member", (ECDsa)key, HashAlgorithmName.SHA256);
        using X509Certificate2 certificate = request.CreateSelfSigned(From, Until);
        return certificate.ExportCertificatePem();
    }
}
