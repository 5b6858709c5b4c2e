using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using static Tenet.Interop.Tests.Tls.Extension;

namespace Tenet.Interop.Tests.Tls;

/// <summary>The table of certificate arrangements. Each row has CAs with names of their own, so one CA file can hold those of all rows.</summary>
/// <param name="link">The URL that certificates name for their issuer and for revocation.</param>
internal sealed class Arrangements(string link)
{
    private const string Stranger = "signed by unknown authority";
    private const string OutOfDate = "has expired or is not yet valid";
    private const string CannotSign = "parent certificate cannot sign";
    private const string WrongUsage = "incompatible key usage";
    private const string NotPermitted = "is not permitted by any constraint";
    private const string Excluded = "is excluded by constraint";
    private const string UnknownCritical = "unhandled critical extension";
    private const string Loopback = "IP:127.0.0.1";
    private const string Localhost = "DNS:localhost";

    private static readonly (int, int) Past = (-3, -2);
    private static readonly (int, int) Future = (2, 3);

    private readonly RSA _rsa = RSA.Create(2048);
    private int _named;

    public IEnumerable<Arrangement> All() => [.. Paths(), .. Renewals(), .. Validity(), .. Signers(), .. Purposes(), .. HostNames(), .. Constraints(), .. Algorithms(), .. Forms()];

    private IEnumerable<Arrangement> Paths()
    {
        yield return Direct("a root signs the leaf", []);
        yield return Chain("the root is trusted, the intermediate is sent", static (root, ca, leaf) => ([root], [leaf, ca]));
        yield return Chain("the root is trusted and sent too", static (root, ca, leaf) => ([root], [leaf, ca, root]));
        yield return Chain("the chain is out of order and has a copy", static (root, ca, leaf) => ([root], [leaf, root, ca, ca]));
        yield return Chain("root and intermediate are trusted", static (root, ca, leaf) => ([root, ca], [leaf]));
        yield return Chain("only the intermediate is trusted", static (_, ca, leaf) => ([ca], [leaf]));
        yield return Chain("the trusted intermediate is sent", static (_, ca, leaf) => ([ca], [leaf, ca]));
        yield return Chain("the trusted intermediate is sent with its root", static (root, ca, leaf) => ([ca], [leaf, ca, root]));
        yield return Chain("the leaf itself is trusted", static (_, _, leaf) => ([leaf], [leaf]));
        yield return Chain("an unrelated certificate is sent too", (root, ca, leaf) => ([root], [leaf, Root(), ca]));
        yield return Chain("a self-signed leaf is trusted", static (_, _, leaf) => Both(leaf with { Issuer = null }));
        yield return Chain("the intermediate is cross-signed by the trusted root", (_, ca, leaf) => Then(Root(), other => ([other], [leaf, ca with { Issuer = other }])));
        Arrangement twoPaths = Chain("of two paths, the second is trusted", (root, ca, leaf) => Then(Root(), other => ([other], [leaf, ca, root, ca with { Issuer = other }])));
        yield return twoPaths with { IsCutWhenSent = true };
        yield return Chain("the root is cross-signed by the trusted root", (root, ca, leaf) => Then(Root(), other => ([other], [leaf, ca, root with { Issuer = other }])));
        yield return Chain("the intermediate is missing", static (root, _, leaf) => ([root], [leaf]), Stranger);
        yield return Chain("the missing intermediate could be downloaded", (root, ca, _) => ([root], [Leaf(ca, Links(link))]), Stranger);
        yield return Direct("revocation could be asked for", Links(link));
        yield return Chain("a stranger sends its whole chain", (root, ca, leaf) => ([Root()], [leaf, ca, root]), Stranger);
        yield return Chain("a stranger sends the trusted root along", (root, _, _) => ([root], [Leaf(Root()), root]), Stranger);
        yield return Chain("only a sibling of the intermediate is trusted", (root, ca, leaf) => ([Below(root)], [leaf, ca, root]), Stranger);
        yield return Chain("a forged root has the trusted name", (root, _, _) => Then(Root() with { Name = root.Name }, forged => ([root], [Leaf(forged), forged])), "verification failure");
        yield return Chain("a forged intermediate names the trusted root", (root, ca, leaf) => ([root], [leaf, ca with { Issuer = Root() with { Name = root.Name } }]), "verification failure");
        yield return Chain("the trusted key signs under another name", (root, _, _) => ([root], [Leaf(root with { Name = "other" })]), Stranger);
        yield return Chain("the issuer's name differs in case", (root, _, _) => ([root], [Leaf(root with { Name = root.Name.ToUpperInvariant() })]), Stranger);
        yield return Chain("two strangers sign each other", (root, ca, leaf) => ([Root()], [leaf, ca, root with { Issuer = ca }]), Stranger);
        yield return Chain(
            "a hundred namesakes come before the intermediate",
            (root, ca, leaf) => Then(Root() with { Name = ca.Name }, namesake => ([root], [leaf, .. Enumerable.Range(1, 100).Select(i => namesake with { Serial = i }), ca])),
            "limit reached");
    }

    private IEnumerable<Arrangement> Renewals()
    {
        yield return Chain("the CA was renewed and the leaf names the old serial number", (root, _, _) => ([root with { Serial = 2 }], [Leaf(root, IssuerSerial(root))]));
        yield return Chain("the key identifiers differ", (_, _, _) => Then(Root(KeyId(1)), root => ([root], [Leaf(root, IssuerKeyId(2))])));
        yield return Chain("an expired root stands beside the trusted intermediate", static (root, ca, leaf) => ([root with { Days = Past }, ca], [leaf]));
        yield return Chain("the expired root stands before the renewed one", static (root, ca, leaf) => ([root with { Days = Past }, root], [leaf, ca]));
        yield return Chain("the expired intermediate is sent before the renewed one", static (root, ca, leaf) => ([root], [leaf, ca with { Days = Past }, ca]));
        yield return Chain("the expired intermediate is sent and the renewed one trusted", static (_, ca, leaf) => ([ca], [leaf, ca with { Days = Past }]));
        yield return Chain("two trusted roots have one name", (root, ca, leaf) => ([Root() with { Name = root.Name }, root], [leaf, ca]));
        Arrangement newKey = Chain("the old key signs the new one", (root, _, _) => Then(Below(root) with { Name = root.Name }, next => ([root], [Leaf(next), next])));
        yield return newKey with { IsCutWhenSent = true };
        yield return Chain(
            "the first path has the wrong usage, the second not", static (root, ca, leaf) => ([root with { Extensions = [Ca(), Usages("1.2.3")] }, root], [leaf, ca]));
    }

    private IEnumerable<Arrangement> Validity()
    {
        yield return Chain("the leaf has expired", static (_, ca, leaf) => ([ca], [leaf with { Days = Past }]), OutOfDate);
        yield return Chain("the leaf is not yet valid", static (_, ca, leaf) => ([ca], [leaf with { Days = Future }]), OutOfDate);
        yield return Chain("the trusted leaf has expired", static (_, _, leaf) => Both(leaf with { Days = Past }), OutOfDate);
        yield return Chain("the intermediate has expired", static (root, ca, leaf) => ([root], [leaf, ca with { Days = Past }]), OutOfDate);
        yield return Chain("the root has expired", static (root, ca, leaf) => ([root with { Days = Past }], [leaf, ca, root]), OutOfDate);
        yield return Chain("the root is not yet valid", static (root, ca, leaf) => ([root with { Days = Future }], [leaf, ca]), OutOfDate);
    }

    private IEnumerable<Arrangement> Signers()
    {
        yield return Chain("a leaf signs a leaf", static (root, ca, leaf) => ([root], [leaf, ca with { Extensions = [NoCa()] }]), CannotSign);
        yield return Chain("a trusted leaf signs a leaf", static (_, ca, leaf) => ([ca with { Extensions = [NoCa()] }], [leaf]), CannotSign);
        yield return Chain("the intermediate has no basic constraints", static (root, ca, leaf) => ([root], [leaf, ca with { Extensions = [] }]), CannotSign);
        yield return Chain("the root has no basic constraints", static (root, ca, leaf) => ([root with { Extensions = [KeyUsage(X509KeyUsageFlags.KeyCertSign)] }], [leaf, ca]), CannotSign);
        yield return Chain("the root has version 1", static (root, ca, leaf) => ([root with { Version = 1, Extensions = [] }], [leaf, ca]));
        yield return Chain("the intermediate has version 1", static (root, ca, leaf) => ([root], [leaf, ca with { Version = 1, Extensions = [] }]), "not authorized to sign other");
        yield return Chain("the leaf is a CA", static (_, ca, leaf) => ([ca], [leaf with { Extensions = [Ca(), Names(Loopback)] }]));
        yield return Chain("the root allows one intermediate", static (root, ca, leaf) => ([root with { Extensions = [Ca(1)] }], [leaf, ca with { Extensions = [Ca(0)] }]));
        yield return Chain("the root allows no intermediate", static (root, ca, leaf) => ([root with { Extensions = [Ca(0)] }], [leaf, ca]), "too many intermediates");
        yield return Chain(
            "the intermediate allows no other", (root, ca, _) => Then(Below(ca), low => ([root], [Leaf(low), low, ca with { Extensions = [Ca(0)] }])), "too many intermediates");
        yield return Through("the intermediate's key may sign certificates", [KeyUsage(X509KeyUsageFlags.KeyCertSign)], []);
        yield return Through("the intermediate's key may not sign certificates", [KeyUsage(X509KeyUsageFlags.DigitalSignature | X509KeyUsageFlags.CrlSign)], [], CannotSign);
    }

    private IEnumerable<Arrangement> Purposes()
    {
        yield return Direct("the leaf is for clients and servers", [Usages(ClientAuth, ServerAuth)]);
        yield return Direct("the leaf is for any usage", [Usages(AnyUsage)]);
        yield return Direct("the leaf is for clients", [Usages(ClientAuth)], WrongUsage) with { ServesClients = true };
        yield return Direct("the leaf is for servers", [Usages(ServerAuth)], WrongUsage) with { ServesServers = true };
        yield return Direct("the leaf is for something else", [Usages("1.2.3")], WrongUsage);
        yield return Through("the intermediate is for any usage", [Usages(AnyUsage)], [Usages(ClientAuth, ServerAuth)]);
        yield return Through("the intermediate is for clients", [Usages(ClientAuth)], [Usages(ClientAuth, ServerAuth)], WrongUsage) with { ServesClients = true };
        yield return Chain("the root is for servers", static (root, ca, leaf) => ([root with { Extensions = [Ca(), Usages(ServerAuth)] }], [leaf, ca]), WrongUsage) with { ServesServers = true };
        yield return Through("policies differ and none is required", [Policies("1.2.1")], [Policies("1.2.2")]);
        yield return Through("the leaf has the required policy", [RequiresPolicy(), Policies("1.2.1")], [Policies("1.2.1")]);
        yield return Through("the required policy is mapped", [RequiresPolicy(), Policies("1.2.1"), MapsPolicy("1.2.1", "1.2.2")], [Policies("1.2.2")]);
        yield return Through("any policy will do", [RequiresPolicy(), Policies("1.2.1")], [Policies(AnyPolicy)]);
        yield return Through("any policy is inhibited", [RequiresPolicy(), Policies("1.2.1"), InhibitsAnyPolicy()], [Policies(AnyPolicy)], "invalid policies");
        yield return Through("the leaf has another policy than is required", [RequiresPolicy(), Policies("1.2.1")], [Policies("1.2.2")], "invalid policies");
        yield return Through("the leaf lacks the required policy", [RequiresPolicy(), Policies(AnyPolicy)], [], "invalid policies");
    }

    private IEnumerable<Arrangement> HostNames()
    {
        Arrangement Named(string title, string host, string[] names, bool fits) => Chain(
            title, (_, ca, leaf) => ([ca], [leaf with { Name = host, Extensions = names.Length > 0 ? [Names(names)] : [] }]), fits ? null : "is not valid for") with
        { Host = host, ServesClients = true };

        yield return Named("the name fits in another case", "localhost", ["DNS:other.test", "DNS:LocalHost"], fits: true);
        yield return Named("the address is written as IPv6", "127.0.0.1", ["IP:::ffff:127.0.0.1"], fits: true);
        yield return Named("only the common name fits", "localhost", [], fits: false);
        yield return Named("only the common name has the address", "127.0.0.1", [], fits: false);
        yield return Named("the address is written as a DNS name", "127.0.0.1", ["DNS:127.0.0.1"], fits: false);
        yield return Named("the leaf is for another address", "127.0.0.1", ["IP:127.0.0.2", Localhost], fits: false);
        yield return Named("the name is a bare star", "localhost", ["DNS:*", "DNS:local*"], fits: false);
    }

    private IEnumerable<Arrangement> Constraints()
    {
        Arrangement Limited(string title, X509Extension constraints, string name, string? refusal = null) =>
            Chain(title, (root, ca, leaf) => ([root], [leaf with { Extensions = [Names(Loopback, name)] }, ca with { Extensions = [Ca(), constraints] }]), refusal);

        yield return Limited("the names are permitted", Permits("DNS:a.test", "IP:127.0.0.0/255.0.0.0"), "DNS:*.b.A.test");
        yield return Limited("another name is excluded", Excludes("DNS:a.test"), "DNS:ba.test");
        yield return Limited("a second name is not permitted", Permits("DNS:a.test"), "DNS:ba.test", NotPermitted);
        yield return Limited("only names below are permitted", Permits("DNS:.a.test"), "DNS:a.test", NotPermitted);
        yield return Limited("a name is excluded", Excludes("DNS:a.test"), "DNS:b.A.test", Excluded);
        yield return Limited("a wildcard covers an excluded name", Excludes("DNS:b.a.test"), "DNS:*.a.test", Excluded);
        yield return Limited("an excluded name ends with a dot", Excludes("DNS:a.test"), "DNS:a.test.", "cannot parse dnsName");
        yield return Limited("the address is not permitted", Permits("IP:127.0.1.0/255.255.255.0"), Localhost, NotPermitted);
        yield return Limited("only IPv6 is permitted", Permits("IP:::/::"), Localhost, NotPermitted);
        yield return Limited("the address is excluded", Excludes("IP:127.0.0.0/255.255.255.254"), Localhost, Excluded);
        yield return Limited("the email address is permitted", Permits("email:a.test"), "email:u@a.test");
        yield return Limited("the email address is not permitted", Permits("email:u@a.test"), "email:v@a.test", NotPermitted);
        yield return Limited("the URI is permitted", Permits("URI:a.test"), "URI:spiffe://a.test:1/app");
        yield return Limited("the URI has the permitted name before its host", Permits("URI:a.test"), "URI:spiffe://a.test@b.test/a.test", NotPermitted);
        yield return Limited("the URI has no host", Excludes("URI:a.test"), "URI:urn:a", "cannot be matched");
        yield return Limited("directory names are constrained", Permits("dir:CN=a"), Localhost, UnknownCritical);
        yield return Limited("directory names are constrained, not critically", Critical(Permits("dir:CN=a"), false), Localhost);
        yield return Chain("the root's constraints bind the leaf", static (root, ca, leaf) => ([root with { Extensions = [Ca(), Permits("DNS:a.test")] }], [leaf, ca]), NotPermitted);
        yield return Chain(
            "the root's constraints bind the intermediate",
            static (root, ca, leaf) => ([root with { Extensions = [Ca(), Excludes("DNS:a.test")] }], [leaf, ca with { Extensions = [Ca(), Names("DNS:a.test")] }]),
            Excluded);
    }

    private IEnumerable<Arrangement> Algorithms()
    {
        Arrangement Signed(string title, object key, HashAlgorithmName hash, string? refusal = null, bool isPss = false) =>
            Chain(title, (_, _, _) => Then(Root() with { Key = key }, root => ([root], [Leaf(root) with { Hash = hash, IsPss = isPss }])), refusal);
        static byte[] Ed25519() => RandomNumberGenerator.GetBytes(32);

        yield return Signed("RSA with SHA-512", _rsa, HashAlgorithmName.SHA512);
        yield return Signed("RSA-PSS", _rsa, HashAlgorithmName.SHA384, isPss: true);
        yield return Signed("P-384", ECDsa.Create(ECCurve.NamedCurves.nistP384), HashAlgorithmName.SHA384);
        yield return Signed("Ed25519", Ed25519(), HashAlgorithmName.SHA256);
        yield return Signed("RSA with SHA-1", _rsa, HashAlgorithmName.SHA1, "insecure algorithm");
        yield return Signed("ECDSA with SHA-1", ECDsa.Create(ECCurve.NamedCurves.nistP256), HashAlgorithmName.SHA1, "insecure algorithm");
        yield return Signed("RSA with MD5", _rsa, HashAlgorithmName.MD5, "insecure algorithm");
        yield return Signed("RSA of 512 bits", RSA.Create(512), HashAlgorithmName.SHA256, "keys are insecure");
        yield return Chain("the root signs itself with SHA-1", static (root, ca, leaf) => ([root with { Hash = HashAlgorithmName.SHA1 }], [leaf, ca]));
        yield return Chain("the intermediate is signed with SHA-1", static (root, ca, leaf) => ([root], [leaf, ca with { Hash = HashAlgorithmName.SHA1 }]), "insecure algorithm");
        yield return Chain("a trusted intermediate with Ed25519", (_, ca, _) => Then(ca with { Key = Ed25519() }, signer => ([signer], [Leaf(signer)])));
        yield return Chain("a forged signature of Ed25519", (_, ca, _) => ([ca with { Key = Ed25519() }], [Leaf(ca with { Key = Ed25519() })]), "verification failure");
        yield return Chain("a forged signature of RSA", (_, ca, _) => ([ca with { Key = _rsa }], [Leaf(ca with { Key = RSA.Create(1024) })]), "verification failure");
        yield return Chain(
            "the intermediate has an unusual curve",
            (root, ca, _) => Then(ca with { Key = ECDsa.Create(ECCurve.NamedCurves.brainpoolP256r1) }, signer => ([root], [Leaf(signer), signer])),
            "unsupported elliptic curve");
    }

    private IEnumerable<Arrangement> Forms()
    {
        yield return Through("unknown extensions are not critical", [Unknown(false)], [Unknown(false)]);
        yield return Direct("the leaf has an unknown critical extension", [Unknown(true)], UnknownCritical);
        yield return Through("the intermediate has an unknown critical extension", [Unknown(true)], [], UnknownCritical);
        yield return Chain("the root has an unknown critical extension", static (root, ca, leaf) => ([root with { Extensions = [Ca(), Unknown(true)] }], [leaf, ca]), UnknownCritical);
        yield return Direct("an extension stands twice", [Unknown(false), Unknown(false)], "duplicate extension");
        yield return Direct("the key identifier is critical", [Critical(KeyId(1))], "incorrectly marked critical");
        yield return Chain("the serial number is negative", static (_, ca, leaf) => ([ca], [leaf with { Serial = -1 }]), "negative serial number");
        yield return Chain("a name is not ASCII", static (_, ca, leaf) => ([ca], [leaf with { Extensions = [Names(Loopback, "DNS:ü.test")] }]), "not ASCII");
        yield return Chain("an unneeded certificate is malformed", (_, ca, leaf) => ([ca], [leaf, Root(Ca())]), "duplicate extension");
    }

    /// <summary>A row that chooses from a fresh root, its intermediate, and a leaf of that.</summary>
    private Arrangement Chain(string title, Func<Issued, Issued, Issued, (Issued[] Trusted, Issued[] Sent)> arrange, string? refusal = null)
    {
        Issued root = Root();
        Issued ca = Below(root);
        (Issued[] trusted, Issued[] sent) = arrange(root, ca, Leaf(ca));
        return new Arrangement(title, trusted, sent, refusal);
    }

    private Arrangement Direct(string title, X509Extension[] ofLeaf, string? refusal = null) => Chain(title, (root, _, _) => ([root], [Leaf(root, ofLeaf)]), refusal);

    private Arrangement Through(string title, X509Extension[] ofCa, X509Extension[] ofLeaf, string? refusal = null) =>
        Chain(title, (root, ca, _) => ([root], [Leaf(ca, ofLeaf), ca with { Extensions = [Ca(), .. ofCa] }]), refusal);

    private static (Issued[] Trusted, Issued[] Sent) Then(Issued made, Func<Issued, (Issued[], Issued[])> arrange) => arrange(made);

    private static (Issued[] Trusted, Issued[] Sent) Both(Issued leaf) => ([leaf], [leaf]);

    private Issued Root(params X509Extension[] more) => new($"root{++_named}", null, [Ca(), .. more]);

    private Issued Below(Issued issuer) => new($"ca{++_named}", issuer, [Ca()]);

    private Issued Leaf(Issued issuer, params X509Extension[] more) => new($"leaf{++_named}", issuer, [NoCa(), Names(Loopback, Localhost), .. more]);
}
