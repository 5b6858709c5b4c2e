using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Tenet.Foundation.Certificates.Verification;

/// <summary>Checks that one certificate was signed with the key of another: RSA, RSA-PSS or ECDSA with SHA-256, -384 or -512, or Ed25519.</summary>
internal static class Signatures
{
    public const int RsaBitsMin = 1024;

    private const string Unsupported = "x509: cannot verify signature: algorithm unimplemented";
    private const string PssOid = "1.2.840.113549.1.1.10";
    private const string Mgf1Oid = "1.2.840.113549.1.1.8";

    private static readonly Dictionary<string, Scheme> Schemes = new()
    {
        ["1.2.840.113549.1.1.11"] = new(KeyKind.Rsa, HashAlgorithmName.SHA256),
        ["1.2.840.113549.1.1.12"] = new(KeyKind.Rsa, HashAlgorithmName.SHA384),
        ["1.2.840.113549.1.1.13"] = new(KeyKind.Rsa, HashAlgorithmName.SHA512),
        ["1.2.840.10045.4.3.2"] = new(KeyKind.Ecdsa, HashAlgorithmName.SHA256),
        ["1.2.840.10045.4.3.3"] = new(KeyKind.Ecdsa, HashAlgorithmName.SHA384),
        ["1.2.840.10045.4.3.4"] = new(KeyKind.Ecdsa, HashAlgorithmName.SHA512),
    };

    private static readonly Dictionary<string, string> Insecure = new()
    {
        ["1.2.840.113549.1.1.4"] = "MD5-RSA",
        ["1.2.840.113549.1.1.5"] = "SHA1-RSA",
        ["1.3.14.3.2.29"] = "SHA1-RSA",
        ["1.2.840.10045.4.1"] = "ECDSA-SHA1",
    };

    /// <summary>Gets the reason why the signature is not the issuer's; null if it is.</summary>
    public static string? Problem(Certificate certificate, Certificate issuer)
    {
        try
        {
            AsnReader algorithm = Der.Reader(certificate.SignatureAlgorithm).ReadSequence();
            string id = algorithm.ReadObjectIdentifier();
            if (Insecure.TryGetValue(id, out string? name))
                return $"x509: cannot verify signature: insecure algorithm {name}";
            if (SchemeOf(id, algorithm) is not { } scheme)
                return Unsupported;
            if (issuer.Key is { Kind: KeyKind.Rsa, RsaBits: < RsaBitsMin })
                return $"x509: {issuer.Key.RsaBits}-bit RSA keys are insecure";
            return scheme.Key == issuer.Key.Kind && Verify(scheme, certificate, issuer) ? null : "x509: verification failure";
        }
        catch (Exception failure) when (failure is AsnContentException or FormatException or CryptographicException or PlatformNotSupportedException)
        {
            return Unsupported;
        }
    }

    private static Scheme? SchemeOf(string id, AsnReader parameters) => id switch
    {
        PssOid => PssScheme(parameters.ReadSequence()),
        CertificateKey.Ed25519Oid when !parameters.HasData => new Scheme(KeyKind.Ed25519, default),
        _ => Schemes.GetValueOrDefault(id),
    };

    /// <summary>PSS is accepted with one hash for message and mask, and a salt as long as that hash.</summary>
    private static Scheme? PssScheme(AsnReader parameters)
    {
        string hash = ReadHash(parameters.ReadSequence(Der.Context(0, constructed: true)));
        AsnReader mask = parameters.ReadSequence(Der.Context(1, constructed: true)).ReadSequence();
        int salt = parameters.ReadSequence(Der.Context(2, constructed: true)).ReadCount();
        int trailer = parameters.OptionalSequence(3)?.ReadCount() ?? 1;
        if (mask.ReadObjectIdentifier() != Mgf1Oid || ReadHash(mask) != hash || trailer != 1)
            return null;
        return (hash, salt) switch
        {
            ("2.16.840.1.101.3.4.2.1", 32) => new Scheme(KeyKind.Rsa, HashAlgorithmName.SHA256, IsPss: true),
            ("2.16.840.1.101.3.4.2.2", 48) => new Scheme(KeyKind.Rsa, HashAlgorithmName.SHA384, IsPss: true),
            ("2.16.840.1.101.3.4.2.3", 64) => new Scheme(KeyKind.Rsa, HashAlgorithmName.SHA512, IsPss: true),
            _ => null,
        };
    }

    private static string ReadHash(AsnReader reader)
    {
        AsnReader algorithm = reader.ReadSequence();
        string id = algorithm.ReadObjectIdentifier();
        if (algorithm.HasData)
            algorithm.ReadNull();
        return id;
    }

    private static bool Verify(Scheme scheme, Certificate certificate, Certificate issuer)
    {
        if (scheme.Key == KeyKind.Ed25519)
            return VerifyEd25519(certificate, issuer);
        using DecodedKeys.Key key = DecodedKeys.Borrow(issuer.Key);
        if (key.Algorithm is RSA rsa)
            return rsa.VerifyData(certificate.Signed.Span, certificate.Signature, scheme.Hash, scheme.IsPss ? RSASignaturePadding.Pss : RSASignaturePadding.Pkcs1);
        return ((ECDsa)key.Algorithm).VerifyData(certificate.Signed.Span, certificate.Signature, scheme.Hash, DSASignatureFormat.Rfc3279DerSequence);
    }

    /// <summary>
    /// .NET has no Ed25519, but its chain builder has where that is OpenSSL's. The builder only reports bad signatures, and silence could mean that it
    /// did not look. So its silence counts only if it does report a spoilt copy.
    /// </summary>
    private static bool VerifyEd25519(Certificate certificate, Certificate issuer)
    {
        byte[] spoilt = certificate.Raw.ToArray();
        spoilt[^1] ^= 1;
        return IsReportedAsBad(certificate.Raw.ToArray(), issuer) == false && IsReportedAsBad(spoilt, issuer) == true;
    }

    /// <returns>Null if the builder does not take the issuer for the certificate's.</returns>
    private static bool? IsReportedAsBad(byte[] certificate, Certificate issuer)
    {
        using X509Certificate2 below = X509CertificateLoader.LoadCertificate(certificate);
        using X509Certificate2 above = X509CertificateLoader.LoadCertificate(issuer.Raw.ToArray());
        using X509Chain chain = new() { ChainPolicy = CertificateVerifier.HandshakePolicy() };
        chain.ChainPolicy.ExtraStore.Add(above);
        chain.Build(below);
        if (chain.ChainElements.Count < 2 || !chain.ChainElements[1].Certificate.RawDataMemory.Span.SequenceEqual(issuer.Raw.Span))
            return null;
        return Array.Exists(chain.ChainElements[0].ChainElementStatus, static status => status.Status.HasFlag(X509ChainStatusFlags.NotSignatureValid));
    }

    private sealed record Scheme(KeyKind Key, HashAlgorithmName Hash, bool IsPss = false);
}
