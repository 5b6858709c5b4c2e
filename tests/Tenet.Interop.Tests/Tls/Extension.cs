using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using static Tenet.Interop.Tests.Tls.Issued;

namespace Tenet.Interop.Tests.Tls;

/// <summary>Extensions for the certificates of tests. Names are written as "DNS:a.test", "IP:127.0.0.0/255.0.0.0", "email:a@a.test", "URI:…" or "dir:CN=a".</summary>
internal static class Extension
{
    public const string ServerAuth = "1.3.6.1.5.5.7.3.1";
    public const string ClientAuth = "1.3.6.1.5.5.7.3.2";
    public const string AnyUsage = "2.5.29.37.0";
    public const string AnyPolicy = "2.5.29.32.0";

    public static X509Extension Ca(int? pathLength = null) => new X509BasicConstraintsExtension(true, pathLength is not null, pathLength ?? 0, critical: true);

    public static X509Extension NoCa() => new X509BasicConstraintsExtension(false, false, 0, critical: true);

    public static X509Extension KeyUsage(X509KeyUsageFlags usage) => new X509KeyUsageExtension(usage, critical: true);

    public static X509Extension Usages(params string[] usages) => new("2.5.29.37", Nest(usages.Select(Oid)), critical: false);

    public static X509Extension Names(params string[] names) => new("2.5.29.17", Nest(names.Select(Name)), critical: false);

    public static X509Extension Permits(params string[] names) => Constraints(0, names);

    public static X509Extension Excludes(params string[] names) => Constraints(1, names);

    public static X509Extension Unknown(bool critical) => new("1.2.3.4", [5, 0], critical);

    public static X509Extension KeyId(byte id) => new X509SubjectKeyIdentifierExtension([id], critical: false);

    public static X509Extension IssuerKeyId(byte id) => X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier([id]);

    public static X509Extension IssuerSerial(Issued issuer) =>
        X509AuthorityKeyIdentifierExtension.CreateFromIssuerNameAndSerialNumber(new X500DistinguishedName((issuer.Issuer ?? issuer).Subject()), issuer.Serial.ToByteArray());

    public static X509Extension Policies(params string[] policies) => new("2.5.29.32", Nest(policies.Select(static policy => Nest([Oid(policy)]))), critical: false);

    public static X509Extension RequiresPolicy() => new("2.5.29.36", Nest([Written(static writer => writer.WriteInteger(0, ContextTag(0)))]), critical: true);

    public static X509Extension InhibitsAnyPolicy() => new("2.5.29.54", Written(static writer => writer.WriteInteger(0)), critical: true);

    public static X509Extension MapsPolicy(string from, string to) => new("2.5.29.33", Nest([Nest([Oid(from), Oid(to)])]), critical: true);

    /// <summary>Says where the issuer's certificate, its revocation list and its OCSP responder are.</summary>
    public static X509Extension[] Links(string url) =>
        [new X509AuthorityInformationAccessExtension([url], [url]), CertificateRevocationListBuilder.BuildCrlDistributionPointExtension([url])];

    public static X509Extension Critical(X509Extension extension, bool critical = true) => new(extension.Oid!, extension.RawData, critical);

    private static X509Extension Constraints(int field, string[] names) =>
        new("2.5.29.30", Nest([Nest(names.Select(static name => Nest([Name(name)])), ContextTag(field))]), critical: true);

    private static byte[] Name(string text) => text.Split(':', 2) switch
    {
        ["email", var name] => Primitive(1, Encoding.UTF8.GetBytes(name)),
        ["DNS", var name] => Primitive(2, Encoding.UTF8.GetBytes(name)),
        ["dir", var name] => Nest([new X500DistinguishedName(name).RawData], ContextTag(4)),
        ["URI", var name] => Primitive(6, Encoding.UTF8.GetBytes(name)),
        ["IP", var name] => Primitive(7, [.. name.Split('/').SelectMany(static part => IPAddress.Parse(part).GetAddressBytes())]),
        _ => throw new ArgumentException(text),
    };

    private static byte[] Primitive(int field, byte[] content) => Written(writer => writer.WriteOctetString(content, ContextTag(field)));
}
