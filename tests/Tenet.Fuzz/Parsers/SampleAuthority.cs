using System.Text;
using Org.BouncyCastle.Asn1;
using Org.BouncyCastle.Asn1.Sec;
using Org.BouncyCastle.Crypto;
using Org.BouncyCastle.Crypto.Digests;
using Org.BouncyCastle.Crypto.Engines;
using Org.BouncyCastle.Crypto.Parameters;
using Org.BouncyCastle.Crypto.Signers;
using Org.BouncyCastle.Math;
using Org.BouncyCastle.Pkcs;
using Org.BouncyCastle.X509;
using static Tenet.Fuzz.Parsers.DerMutator;

namespace Tenet.Fuzz.Parsers;

/// <summary>
/// Makes a root, an intermediate CA and a leaf with every extension that the verifier reads. One key serves all three. A case must be repeatable, so
/// keys and signatures are BouncyCastle's: .NET's take no seed.
/// </summary>
internal sealed class SampleAuthority(byte[] algorithm, AsymmetricCipherKeyPair pair, ISigner signer)
{
    /// <summary>The intermediate CA may sign only for this domain.</summary>
    public const string Domain = "tenet.test";

    private const byte Email = 0x81, Dns = 0x82, Url = 0x86, Address = 0x87;

    public static readonly DateTimeOffset Now = new(2027, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private static readonly byte[] Null = [5, 0], True = [1, 1, 0xff], Begin = Ascii(0x17, "260101000000Z"), End = Ascii(0x18, "20600101000000Z");

    public byte[] PrivateKey => PrivateKeyInfoFactory.CreatePrivateKeyInfo(pair.Private).GetDerEncoded();

    public byte[] PublicKey => SubjectPublicKeyInfoFactory.CreateSubjectPublicKeyInfo(pair.Public).GetDerEncoded();

    /// <summary>Like the other certificates and the list, this is the part for <see cref="Sign"/>.</summary>
    public byte[] Root => Fields("root", "root", Extension("2.5.29.19", Sequence(True)));

    public byte[] Intermediate => Fields(
        "root",
        "middle",
        Extension("2.5.29.14", Ascii(4, "id")),
        Extension("2.5.29.15", [3, 2, 1, 6]),
        Extension("2.5.29.19", Sequence(True, Integer(0))),
        Extension("2.5.29.30", Sequence(
            Value(0xa0, Sequence(Ascii(Dns, Domain)), Sequence(Ascii(Email, Domain)), Sequence(Ascii(Url, $".{Domain}")), Sequence([Address, 8, 127, 0, 0, 0, 255, 0, 0, 0])),
            Value(0xa1, Sequence(Ascii(Dns, $"no.{Domain}")), Sequence(Ascii(Email, $"no@{Domain}"))))),
        Extension("2.5.29.32", Sequence(Sequence(Oid("1.2.3")), Sequence(Oid("2.5.29.32.0")))),
        Extension("2.5.29.33", Sequence(Sequence(Oid("1.2.3"), Oid("1.2.4")))),
        Extension("2.5.29.36", Sequence([0x80, 1, 0, 0x81, 1, 1])),
        Extension("2.5.29.54", Integer(1)));

    public byte[] Leaf => Fields(
        "middle",
        "leaf",
        Extension("2.5.29.17", Sequence(
            Ascii(Dns, $"a.{Domain}"), Ascii(Dns, $"*.b.{Domain}"), Ascii(Email, $"a.b@{Domain}"), Ascii(Url, $"spiffe://u@a.{Domain}:1/p"), [Address, 4, 127, 0, 0, 1])),
        Extension("2.5.29.31", Sequence(Sequence(Value(0xa0, Value(0xa0, Ascii(Url, "urn:list")))))),
        Extension("2.5.29.32", Sequence(Sequence(Oid("1.2.4")))),
        Extension("2.5.29.35", Sequence(Ascii(0x80, "id"))),
        Extension("2.5.29.37", Sequence(Oid("1.3.6.1.5.5.7.3.2"))),
        Extension("1.3.6.1.5.5.7.1.1", Sequence(Sequence(Oid("1.3.6.1.5.5.7.48.1"), Ascii(Url, "urn:status")))));

    /// <summary>A list of the root that revokes the leaf.</summary>
    public byte[] Revocations => Sequence(
        Integer(1), algorithm, Name("root"), Begin, End, Sequence(Sequence(Integer(7), Begin, Sequence(Extension("2.5.29.29", Sequence(Value(0xa4, Name("middle"))))))));

    private static AsymmetricCipherKeyPair RsaPair => field ??= MakeRsaPair();

    public static SampleAuthority Rsa() => new(Sequence(Oid("1.2.840.113549.1.1.11"), Null), RsaPair, new RsaDigestSigner(new Sha256Digest()));

    public static SampleAuthority Pss()
    {
        byte[] hash = Sequence(Oid("2.16.840.1.101.3.4.2.1"), Null);
        byte[] parameters = Sequence(Value(0xa0, hash), Value(0xa1, Sequence(Oid("1.2.840.113549.1.1.8"), hash)), Value(0xa2, Integer(32)));
        return new(Sequence(Oid("1.2.840.113549.1.1.10"), parameters), RsaPair, new PssSigner(new RsaEngine(), new Sha256Digest(), new byte[32]));
    }

    public static SampleAuthority Ecdsa()
    {
        ECPrivateKeyParameters key = new("EC", BigInteger.Ten, SecObjectIdentifiers.SecP256r1);
        ECPublicKeyParameters open = new("EC", key.Parameters.G.Multiply(key.D), SecObjectIdentifiers.SecP256r1);
        return new(Sequence(Oid("1.2.840.10045.4.3.2")), new(open, key), new DsaDigestSigner(new ECDsaSigner(new HMacDsaKCalculator(new Sha256Digest())), new Sha256Digest()));
    }

    public static SampleAuthority Edwards()
    {
        Ed25519PrivateKeyParameters key = new(new byte[32]);
        return new(Sequence(Oid("1.3.101.112")), new(key.GeneratePublicKey(), key), new Ed25519Signer());
    }

    public byte[] Sign(byte[] fields)
    {
        signer.Init(forSigning: true, pair.Private);
        signer.BlockUpdate(fields, 0, fields.Length);
        return Sequence(fields, algorithm, Value(3, [0], signer.GenerateSignature()));
    }

    private static AsymmetricCipherKeyPair MakeRsaPair()
    {
        BigInteger p = BigInteger.ValueOf(15).ShiftLeft(508).NextProbablePrime(), q = BigInteger.ValueOf(13).ShiftLeft(508).NextProbablePrime();
        BigInteger belowP = p.Subtract(BigInteger.One), belowQ = q.Subtract(BigInteger.One);
        BigInteger n = p.Multiply(q), e = BigInteger.ValueOf(65_537), d = e.ModInverse(belowP.Multiply(belowQ));
        return new(new RsaKeyParameters(isPrivate: false, n, e), new RsaPrivateCrtKeyParameters(n, e, d, p, q, d.Mod(belowP), d.Mod(belowQ), q.ModInverse(p)));
    }

    private static byte[] Sequence(params byte[][] parts) => Value(0x30, parts);

    private static byte[] Integer(byte number) => [2, 1, number];

    private static byte[] Oid(string id) => new DerObjectIdentifier(id).GetDerEncoded();

    private static byte[] Ascii(byte tag, string text) => Value(tag, Encoding.ASCII.GetBytes(text));

    private static byte[] Name(string name) => Sequence(Value(0x31, Sequence(Oid("2.5.4.3"), Ascii(0x0c, name))));

    private static byte[] Extension(string id, byte[] value) => Sequence(Oid(id), Value(4, value));

    private byte[] Fields(string issuer, string subject, params byte[][] extensions) =>
        Sequence(Value(0xa0, Integer(2)), Integer(7), algorithm, Name(issuer), Sequence(Begin, End), Name(subject), PublicKey, Value(0xa3, Sequence(extensions)));
}
