using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Tenet.Foundation.Certificates.Verification;

namespace Tenet.Foundation.Tests.Certificates;

/// <summary>What the table of the interop tests cannot show: host names that do not resolve, and damaged certificates.</summary>
public sealed class VerificationTests
{
    [Theory]
    [InlineData("a.test", "A.Test.", true)]
    [InlineData("a.test", "b.a.test", false)]
    [InlineData("*.a.test", "b.a.test", true)]
    [InlineData("*.a.test", "b_1.A.test.", true)]
    [InlineData("*.a.test", "a.test", false)]
    [InlineData("*.a.test", ".a.test", false)]
    [InlineData("*.a.test", "c.b.a.test", false)]
    [InlineData("*.a.test", "ba.test", false)]
    [InlineData("b*.a.test", "bb.a.test", false)]
    [InlineData("b.*.test", "b.a.test", false)]
    [InlineData("*.*.test", "b.a.test", false)]
    [InlineData("*.0.0.1", "127.0.0.1", false)]
    [InlineData("a.test\0.b.test", "a.test", false)]
    [InlineData("k.test", "\u212A.test", false)]
    [InlineData("", "", false)]
    [InlineData("a b", "A B", true)]
    public void A_name_covers_the_hosts_that_it_covers_in_Go(string name, string host, bool covered)
    {
        AsnWriter writer = new(AsnEncodingRules.DER);
        using (writer.PushSequence())
            writer.WriteOctetString(Encoding.ASCII.GetBytes(name), Der.Context((int)NameKind.Dns));
        Assert.Equal(covered, new AlternativeNames(writer.Encode()).Cover(host));
    }

    [Fact]
    public void The_common_name_is_the_last_one_also_if_it_shares_its_part_with_another_attribute()
    {
        AsnWriter writer = new(AsnEncodingRules.DER);
        using (writer.PushSequence())
        {
            WritePart(writer, ("2.5.4.3", "root"));
            WritePart(writer, ("2.5.4.3", "alice"), ("2.5.4.10", "company"));
        }

        Assert.Equal("alice", DistinguishedName.CommonNameOf(writer.Encode()));
    }

    [Fact]
    public void A_certificate_with_any_changed_byte_is_refused_with_a_reason()
    {
        DateTimeOffset now = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        CertificateRequest ofCa = new("CN=ca", key, HashAlgorithmName.SHA256);
        ofCa.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        using X509Certificate2 ca = ofCa.CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
        CertificateRequest ofLeaf = new("CN=leaf", key, HashAlgorithmName.SHA256);
        SubjectAlternativeNameBuilder names = new();
        names.AddUri(new Uri("spiffe://a.test/app"));
        names.AddIpAddress(System.Net.IPAddress.Loopback);
        ofLeaf.CertificateExtensions.Add(names.Build());
        ofLeaf.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true));
        using X509Certificate2 leaf = ofLeaf.Create(ca, now.AddDays(-1), now.AddDays(1), [1]);
        Certificate[] trusted = [Certificate.Parse(ca.RawData)];

        string? Problem(byte[] raw)
        {
            try
            {
                return new PathSearch(trusted, [], "1.2.3", now).Problem(Certificate.Parse(raw));
            }
            catch (FormatException malformed)
            {
                return malformed.Message;
            }
        }

        Assert.Null(Problem(leaf.RawData));
        for (int at = 0; at < leaf.RawData.Length; at++)
        {
            foreach (byte bits in (byte[])[0x01, 0x20, 0x80])
            {
                byte[] changed = leaf.RawData;
                changed[at] ^= bits;
                Assert.StartsWith("x509: ", Problem(changed), StringComparison.Ordinal);
            }
        }
    }

    private static void WritePart(AsnWriter writer, params (string Type, string Value)[] attributes)
    {
        using AsnWriter.Scope part = writer.PushSetOf();
        foreach ((string type, string value) in attributes)
        {
            using AsnWriter.Scope attribute = writer.PushSequence();
            writer.WriteObjectIdentifier(type);
            writer.WriteCharacterString(UniversalTagNumber.UTF8String, value);
        }
    }
}
