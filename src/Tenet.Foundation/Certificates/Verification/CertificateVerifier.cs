using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Tenet.Foundation.Certificates.Verification;

/// <summary>
/// Decides whether the other side of a TLS handshake is trusted, by the rules of Go's crypto/x509, so that the certificates that work with etcd work
/// here. The runtime's rules differ: it builds one chain, which must end at a root. Nothing is fetched from the network. Any thread.
/// </summary>
internal sealed class CertificateVerifier
{
    private const string ServerUsage = "1.3.6.1.5.5.7.3.1";
    private const string ClientUsage = "1.3.6.1.5.5.7.3.2";
    private const int RsaBitsMax = 8192;

    private readonly Lazy<Trusted> _trusted;
    private readonly bool _asksPlatform;

    private CertificateVerifier(Lazy<Trusted> trusted, bool asksPlatform) => (_trusted, _asksPlatform) = (trusted, asksPlatform);

    /// <summary>Trusts the system's CAs, which are read at the first use. Windows and macOS do not list theirs, so they decide themselves, as in Go.</summary>
    public static CertificateVerifier OfSystem { get; } = new(new Lazy<Trusted>(ReadSystem, LazyThreadSafetyMode.PublicationOnly), asksPlatform: !OperatingSystem.IsLinux());

    /// <summary>True if no certificate is trusted.</summary>
    public bool IsEmpty => _trusted.Value is { Usable.Count: 0, FirstDefect: null };

    /// <summary>The trusted certificates.</summary>
    public IReadOnlyList<Certificate> Cas => _trusted.Value.Usable;

    /// <summary>Trusts every certificate of a CA file.</summary>
    /// <exception cref="CryptographicException">A certificate is malformed.</exception>
    public static CertificateVerifier OfPem(string text) => new(new Lazy<Trusted>(ReadPem(text)), asksPlatform: false);

    /// <summary>
    /// Gets the policy for the chain that the runtime builds in each handshake. That chain only delivers what the other side sent, so the policy
    /// trusts nothing and downloads nothing.
    /// </summary>
    public static X509ChainPolicy HandshakePolicy() =>
        new() { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true };

    /// <summary>Gets a verifier that does not trust some of the CAs of a file.</summary>
    public CertificateVerifier Without(Func<Certificate, bool> isLeftOut) =>
        new(new Lazy<Trusted>(_trusted.Value with { Usable = [.. Cas.Where(ca => !isLeftOut(ca))] }), _asksPlatform);

    /// <summary>True if this trusts each CA that the other trusts.</summary>
    public bool TrustsAllOf(CertificateVerifier other) => other == this || other.Cas.All(theirs => Cas.Any(ours => ours.Raw.Span.SequenceEqual(theirs.Raw.Span)));

    /// <summary>Verifies what another CA file has trusted. Only the CAs count, not the time.</summary>
    public Verdict Again(Verdict earlier)
    {
        Certificate leaf = earlier.Shown[0];
        return PathProblem(leaf, [.. earlier.Shown.Skip(1)], earlier.Usage, now: null) is { } problem ? Verdict.Refused(leaf, problem) : earlier;
    }

    /// <summary>Gets what the other side has sent in a handshake of the runtime: its certificate, followed by those that came with it.</summary>
    public static List<byte[]> Shown(X509Certificate2 leaf, X509Chain chain) => [leaf.RawData, .. chain.ChainPolicy.ExtraStore.Select(static one => one.RawData)];

    /// <summary>Verifies a client.</summary>
    /// <param name="shown">Its certificate, followed by those that came with it.</param>
    /// <param name="now">The current time.</param>
    public Verdict OfClient(List<byte[]> shown, DateTimeOffset now) => Verify(shown, ClientUsage, now);

    /// <summary>Verifies a server.</summary>
    /// <param name="leaf">Its certificate.</param>
    /// <param name="chain">The chain of the handshake.</param>
    /// <param name="host">The name or address that the certificate must be valid for.</param>
    /// <param name="now">The current time.</param>
    /// <param name="needsNoHost">True for a certificate that is known by something else than the host.</param>
    public Verdict OfServer(X509Certificate2 leaf, X509Chain chain, string host, DateTimeOffset now, Func<Certificate, bool>? needsNoHost = null)
    {
        Verdict verdict = Verify(Shown(leaf, chain), ServerUsage, now);
        if (!verdict.IsTrusted || verdict.Leaf.Names.Cover(host) || needsNoHost?.Invoke(verdict.Leaf) == true)
            return verdict;
        return Verdict.Refused(verdict.Leaf, $"x509: certificate is not valid for {host}");
    }

    private Verdict Verify(List<byte[]> shown, string usage, DateTimeOffset now)
    {
        Certificate? leaf = null;
        Certificate[] sent;
        try
        {
            leaf = Certificate.Parse(shown[0]);
            sent = [.. shown.Skip(1).Select(Certificate.Parse)];
        }
        catch (FormatException failure)
        {
            return Verdict.Refused(leaf, failure.Message);
        }

        string? problem = KeyProblem(leaf, sent) ?? (_asksPlatform ? PlatformProblem(shown, usage, now) : PathProblem(leaf, sent, usage, now));
        return problem is null ? Verdict.Trusted(leaf, sent, usage) : Verdict.Refused(leaf, problem);
    }

    private static string? KeyProblem(Certificate leaf, Certificate[] sent)
    {
        if (sent.Append(leaf).Any(static one => one.Key.RsaBits > RsaBitsMax))
            return $"x509: a certificate has an RSA key larger than {RsaBitsMax} bits";
        return leaf.Key is { Kind: KeyKind.Other } or { Kind: KeyKind.Rsa, RsaBits: < Signatures.RsaBitsMin } ? "x509: certificate contains an unsupported public key" : null;
    }

    private string? PathProblem(Certificate leaf, Certificate[] sent, string usage, DateTimeOffset? now)
    {
        Trusted trusted = _trusted.Value;
        string? problem = new PathSearch(trusted.Usable, sent, usage, now).Problem(leaf);
        return problem == PathSearch.UnknownAuthority && trusted.FirstDefect is { } defect ? $"{problem} (a certificate of the CA file was left out: {defect})" : problem;
    }

    private static string? PlatformProblem(List<byte[]> shown, string usage, DateTimeOffset now)
    {
        using X509Certificate2 leaf = X509CertificateLoader.LoadCertificate(shown[0]);
        using X509Chain chain = new() { ChainPolicy = HandshakePolicy() };
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.System;
        chain.ChainPolicy.ApplicationPolicy.Add(new Oid(usage));
        chain.ChainPolicy.ExtraStore.AddRange(shown.Skip(1).Select(static one => X509CertificateLoader.LoadCertificate(one)).ToArray());
        return chain.Build(leaf) ? null : ChainProblem.Text(ChainProblem.FlagsOf(chain), leaf, now) ?? PathSearch.UnknownAuthority;
    }

    /// <summary>OpenSSL takes a millisecond for each certificate. So it only tells a malformed file from one that has certificates to leave out.</summary>
    private static Trusted ReadPem(string text)
    {
        try
        {
            return new Trusted(PemBlocks.Decode(text, "CERTIFICATE").ConvertAll(Certificate.Parse), FirstDefect: null);
        }
        catch (FormatException)
        {
            X509Certificate2Collection certificates = [];
            certificates.ImportFromPem(text);
            return Read(certificates);
        }
    }

    private static Trusted ReadSystem()
    {
        using X509Store machine = new(StoreName.Root, StoreLocation.LocalMachine, OpenFlags.ReadOnly);
        using X509Store user = new(StoreName.Root, StoreLocation.CurrentUser);
        X509Certificate2Collection certificates = machine.Certificates;
        try
        {
            // .NET programs also trust these, such as the certificate of `dotnet dev-certs`.
            user.Open(OpenFlags.ReadOnly | OpenFlags.OpenExistingOnly);
            certificates.AddRange(user.Certificates);
        }
        catch (Exception failure) when (failure is CryptographicException or InvalidOperationException)
        {
            // The user has no such store, or no home directory.
        }

        return Read(certificates) with { FirstDefect = null };
    }

    /// <summary>Leaves out what Go cannot read. Public bundles have such certificates, and the others still serve.</summary>
    private static Trusted Read(X509Certificate2Collection certificates)
    {
        List<Certificate> usable = [];
        string? firstDefect = null;
        foreach (X509Certificate2 certificate in certificates)
        {
            try
            {
                using (certificate)
                    usable.Add(Certificate.Parse(certificate.RawData));
            }
            catch (FormatException failure)
            {
                firstDefect ??= failure.Message;
            }
        }

        return new Trusted(usable, firstDefect);
    }

    private sealed record Trusted(List<Certificate> Usable, string? FirstDefect);
}
