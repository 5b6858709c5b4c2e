using System.Security.Cryptography;
using Tenet.Foundation.Certificates;
using Tenet.Foundation.Certificates.Verification;

namespace Tenet.Fuzz.Parsers;

/// <summary>The verifier answers every chain with a verdict, and trusts only what a CA has signed and was allowed to sign.</summary>
internal sealed class CertificateTarget : ParserTarget
{
    public override string Summary => "X.509 chains, damaged before or after signing; CA files, key pairs, revocation lists";

    public override int CasesInTests => 300;

    protected override IEnumerable<Row> MakeRows()
    {
        SampleAuthority ca = SampleAuthority.Rsa();
        (byte[] leaf, byte[] middle, byte[] root, byte[] list) = (ca.Sign(ca.Leaf), ca.Sign(ca.Intermediate), ca.Sign(ca.Root), ca.Sign(ca.Revocations));
        CertificateVerifier verifier = CertificateVerifier.OfPem(Pem(root));
        string key = Pem(ca.PrivateKey, "PRIVATE KEY");
        return
        [
            .. Changed("RSA", ca),
            .. Changed("PSS", SampleAuthority.Pss()),
            .. Changed("ECDSA", SampleAuthority.Ecdsa()),
            .. Changed("Ed25519", SampleAuthority.Edwards()),

            // Only a valid signature leads on to names, usages and policies.
            Encoded("signed leaf", ca.Leaf, fields => Trusted(verifier, ca.Sign(fields), middle) is [var shown, _] && IsInDomain(shown.Names)),
            Encoded("signed CA", ca.Intermediate, fields => Trusted(verifier, leaf, ca.Sign(fields)) is [_, var shown] && Holds(shown.Extensions.IsCa == true, "only a CA signs")),
            Encoded("root", root, bytes => Trusted(CertificateVerifier.OfPem(Pem(bytes)), leaf, middle).Count > 0).Or<CryptographicException>(),
            Text("CA file", [Pem(root) + Pem(middle)], static text => CertificateVerifier.OfPem(text)).Or<CryptographicException>(),
            Encoded("own certificate", leaf, bytes => PemKeyPair.Read(Pem(bytes), key)).Or<FormatException>(),
            Encoded("own key", ca.PrivateKey, bytes => PemKeyPair.Read(Pem(leaf), Pem(bytes, "PRIVATE KEY"))).Or<FormatException>(),
            Encoded("revocation list", list, bytes => RevocationList.Parse(bytes).Names(Certificate.Parse(leaf))).Or<FormatException>(),
            Utf8("revocation file", [Pem(list, "X509 CRL")], RevocationList.Parse).Or<FormatException>(),
        ];
    }

    private static Row[] Changed(string scheme, SampleAuthority ca)
    {
        CertificateVerifier verifier = CertificateVerifier.OfPem(Pem(ca.Sign(ca.Root)));
        (byte[] leaf, byte[] middle) = (ca.Sign(ca.Leaf), ca.Sign(ca.Intermediate));
        return [Encoded($"{scheme} leaf", leaf, bytes => IsAsSigned(bytes, middle)), Encoded($"{scheme} CA", middle, bytes => IsAsSigned(leaf, bytes))];

        bool IsAsSigned(params List<byte[]> chain) => Trusted(verifier, chain) is [var first, var second]
            && Holds(first.Signed.Span.SequenceEqual(ca.Leaf) && second.Signed.Span.SequenceEqual(ca.Intermediate), "a changed certificate is refused");
    }

    private static bool IsInDomain(AlternativeNames names) =>
        Holds(names.Dns.All(static name => $".{name}".EndsWith($".{SampleAuthority.Domain}", StringComparison.OrdinalIgnoreCase)), "all names are in the CA's domain")
        && Holds(!names.Cover($"no.{SampleAuthority.Domain}"), "an excluded name is not covered")
        && Holds(names.Addresses.All(static address => address.GetAddressBytes() is [127, _, _, _]), "all addresses are in the CA's range");

    /// <summary>Empty if the chain is refused.</summary>
    private static IReadOnlyList<Certificate> Trusted(CertificateVerifier verifier, params List<byte[]> chain) => verifier.OfClient(chain, SampleAuthority.Now).Shown;

    private static Row Encoded(string name, byte[] sample, Func<byte[], object?> read) => new(name, [sample], read) { Damage = DerMutator.Damage };

    private static string Pem(byte[] bytes, string label = "CERTIFICATE") => PemEncoding.WriteString(label, bytes) + "\n";
}
