using System.Formats.Asn1;
using System.Numerics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Org.BouncyCastle.Math.EC.Rfc8032;

namespace Tenet.Interop.Tests.Tls;

/// <summary>A certificate as a test describes it. It is encoded here, because the runtime refuses to make faulty ones.</summary>
/// <param name="Name">The common name.</param>
/// <param name="Issuer">Who signs it; null for itself.</param>
/// <param name="Extensions">Its extensions.</param>
internal sealed record Issued(string Name, Issued? Issuer, X509Extension[] Extensions)
{
    private const string Ed25519Oid = "1.3.101.112";

    /// <summary>An <see cref="RSA"/>, an <see cref="ECDsa"/>, or the bytes of an Ed25519 key.</summary>
    public object Key { get; init; } = ECDsa.Create(ECCurve.NamedCurves.nistP256);

    public (int From, int Until) Days { get; init; } = (-1, 1);

    public int Version { get; init; } = 3;

    public BigInteger Serial { get; init; } = 1;

    public HashAlgorithmName Hash { get; init; } = HashAlgorithmName.SHA256;

    public bool IsPss { get; init; }

    /// <summary>The same bytes for the same instance, although signatures are random.</summary>
    public string Pem => Pems.GetValue(this, static issued => PemEncoding.WriteString("CERTIFICATE", issued.Encode()) + "\n");

    public string KeyPem => ((AsymmetricAlgorithm)Key).ExportPkcs8PrivateKeyPem();

    private static System.Runtime.CompilerServices.ConditionalWeakTable<Issued, string> Pems { get; } = [];

    /// <summary>Encodes a constructed field: a sequence, unless the tag says otherwise.</summary>
    public static byte[] Nest(IEnumerable<byte[]> fields, Asn1Tag? tag = null) => Written(writer =>
    {
        using AsnWriter.Scope scope = writer.PushSequence(tag);
        foreach (byte[] field in fields)
            writer.WriteEncodedValue(field);
    });

    public static byte[] Written(Action<AsnWriter> write)
    {
        AsnWriter writer = new(AsnEncodingRules.DER);
        write(writer);
        return writer.Encode();
    }

    public static byte[] Oid(string id) => Written(writer => writer.WriteObjectIdentifier(id));

    public static Asn1Tag ContextTag(int number) => new(TagClass.ContextSpecific, number);

    public byte[] Subject() => new X500DistinguishedName($"CN={Name}").RawData;

    private byte[] Encode()
    {
        Issued issuer = Issuer ?? this;
        byte[] algorithm = AlgorithmOf(issuer.Key);
        List<byte[]> fields =
        [
            Written(writer => writer.WriteInteger(Serial)), algorithm, issuer.Subject(), Nest([Day(Days.From), Day(Days.Until)]), Subject(), PublicKey(),
        ];
        if (Version > 1)
            fields.Insert(0, Nest([Written(writer => writer.WriteInteger(Version - 1))], ContextTag(0)));
        if (Extensions.Length > 0)
            fields.Add(Nest([Nest(Extensions.Select(Encoded))], ContextTag(3)));
        byte[] signed = Nest(fields);
        return Nest([signed, algorithm, Written(writer => writer.WriteBitString(Sign(issuer.Key, signed)))]);
    }

    private byte[] AlgorithmOf(object signer) => signer switch
    {
        ECDsa when Hash == HashAlgorithmName.SHA1 => Nest([Oid("1.2.840.10045.4.1")]),
        RSA when Hash == HashAlgorithmName.SHA1 => Nest([Oid("1.2.840.113549.1.1.5"), [5, 0]]),
        RSA when Hash == HashAlgorithmName.MD5 => Nest([Oid("1.2.840.113549.1.1.4"), [5, 0]]),
        ECDsa ecdsa => X509SignatureGenerator.CreateForECDsa(ecdsa).GetSignatureAlgorithmIdentifier(Hash),
        RSA rsa => X509SignatureGenerator.CreateForRSA(rsa, Padding()).GetSignatureAlgorithmIdentifier(Hash),
        _ => Nest([Oid(Ed25519Oid)]),
    };

    private RSASignaturePadding Padding() => IsPss ? RSASignaturePadding.Pss : RSASignaturePadding.Pkcs1;

    private byte[] Sign(object signer, byte[] data)
    {
        if (signer is ECDsa ecdsa)
            return ecdsa.SignData(data, Hash, DSASignatureFormat.Rfc3279DerSequence);
        if (signer is RSA rsa)
            return rsa.SignData(data, Hash, Padding());
        byte[] signature = new byte[Ed25519.SignatureSize];
        Ed25519.Sign((byte[])signer, 0, data, 0, data.Length, signature, 0);
        return signature;
    }

    private byte[] PublicKey()
    {
        if (Key is AsymmetricAlgorithm key)
            return key.ExportSubjectPublicKeyInfo();
        byte[] point = new byte[Ed25519.PublicKeySize];
        Ed25519.GeneratePublicKey((byte[])Key, 0, point, 0);
        return Nest([Nest([Oid(Ed25519Oid)]), Written(writer => writer.WriteBitString(point))]);
    }

    private static byte[] Day(int fromNow) => Written(writer => writer.WriteUtcTime(DateTimeOffset.UtcNow.AddDays(fromNow)));

    private static byte[] Encoded(X509Extension extension)
    {
        byte[][] critical = extension.Critical ? [Written(static writer => writer.WriteBoolean(true))] : [];
        return Nest([Oid(extension.Oid!.Value!), .. critical, Written(writer => writer.WriteOctetString(extension.RawData))]);
    }
}
