using System.Formats.Asn1;
using System.Numerics;

namespace Tenet.Foundation.Certificates.Verification;

internal enum KeyKind
{
    Other,
    Rsa,
    Ecdsa,
    Ed25519,
}

/// <summary>The public key of a certificate.</summary>
internal sealed class CertificateKey
{
    public const string Ed25519Oid = "1.3.101.112";

    private const string RsaOid = "1.2.840.113549.1.1.1";
    private const string EcdsaOid = "1.2.840.10045.2.1";
    private const byte UncompressedPoint = 4;
    private const int Ed25519Length = 32;

    /// <summary>P-224, P-256, P-384 and P-521.</summary>
    private static readonly string[] Curves = ["1.3.132.0.33", "1.2.840.10045.3.1.7", "1.3.132.0.34", "1.3.132.0.35"];

    public CertificateKey(ReadOnlyMemory<byte> raw)
    {
        Raw = raw;
        AsnReader fields = Der.Reader(raw).ReadSequence();
        AsnReader algorithm = fields.ReadSequence();
        byte[] key = fields.ReadBitString(out int unusedBits);
        Der.Require(unusedBits == 0, "malformed subjectPublicKey");
        switch (algorithm.ReadObjectIdentifier())
        {
            case RsaOid:
                algorithm.ReadNull();
                AsnReader numbers = Der.Reader(key).ReadSequence();
                BigInteger modulus = numbers.ReadInteger();
                BigInteger exponent = numbers.ReadInteger();
                Der.Require(modulus > 0 && exponent > 1 && exponent <= int.MaxValue, "invalid RSA public key");
                (Kind, RsaBits) = (KeyKind.Rsa, modulus.GetBitLength());
                break;
            case EcdsaOid:
                Der.Require(algorithm.HasNext(Asn1Tag.ObjectIdentifier), "invalid ECDSA parameters");
                Der.Require(Array.IndexOf(Curves, algorithm.ReadObjectIdentifier()) >= 0, "unsupported elliptic curve");
                Der.Require(key is [UncompressedPoint, ..], "failed to unmarshal elliptic curve point");
                Kind = KeyKind.Ecdsa;
                break;
            case Ed25519Oid:
                Der.Require(!algorithm.HasData && key.Length == Ed25519Length, "invalid Ed25519 public key");
                Kind = KeyKind.Ed25519;
                break;
        }
    }

    /// <summary>The SubjectPublicKeyInfo structure.</summary>
    public ReadOnlyMemory<byte> Raw { get; }

    public KeyKind Kind { get; }

    /// <summary>The length of an RSA key; 0 for other keys.</summary>
    public long RsaBits { get; }
}
