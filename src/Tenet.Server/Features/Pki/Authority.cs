using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Tenet.Foundation.Randomness;

namespace Tenet.Server.Features.Pki;

/// <summary>A CA with its private key. Both are PEM.</summary>
internal sealed class Authority(string certificate, string key)
{
    /// <summary>A CA is valid this long before it was made, because other machines' clocks may be behind.</summary>
    private static readonly TimeSpan Backdating = TimeSpan.FromDays(1);

    private const int SerialBytes = 16;

    public string Certificate => certificate;

    public string Key => key;

    public static ECDsa NewKey() => ECDsa.Create(ECCurve.NamedCurves.nistP256);

    public static Authority Create(string name, DateTimeOffset now, TimeSpan lifetime)
    {
        using ECDsa own = NewKey();
        CertificateRequest request = new(Named(name), own, HashAlgorithmName.SHA256);
        AddCaExtensions(request);
        using X509Certificate2 made = request.CreateSelfSigned(now - Backdating, now + lifetime);
        return new Authority(made.ExportCertificatePem() + "\n", own.ExportPkcs8PrivateKeyPem() + "\n");
    }

    /// <summary>Signs a certificate, which ends with the CA at the latest.</summary>
    /// <returns>The certificate as PEM.</returns>
    /// <exception cref="CryptographicException">The CA has expired, or its key does not fit it.</exception>
    public string Issue(Subject subject, PublicKey subjectKey, DateTimeOffset now, TimeSpan lifetime, StampedSerial? serial = null)
    {
        CertificateRequest request = new(Named(subject.Name), subjectKey, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForEndEntity(critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true));
        request.CertificateExtensions.Add(UsagesOf(subject));
        if (subject.Hosts.Count > 0)
            request.CertificateExtensions.Add(NamesOf(subject.Hosts));
        return Sign(request, now, lifetime, serial);
    }

    /// <summary>Cross-signs another CA. With the result in a chain, those who trust only this CA accept the other's certificates.</summary>
    /// <exception cref="CryptographicException">This CA has expired.</exception>
    public string CrossSign(string successor, DateTimeOffset now)
    {
        using X509Certificate2 other = X509Certificate2.CreateFromPem(successor);
        CertificateRequest request = new(other.SubjectName, other.PublicKey, HashAlgorithmName.SHA256);
        AddCaExtensions(request);
        return Sign(request, now, TimeSpan.MaxValue, serial: null);
    }

    /// <summary>Each certificate begins with its CA, so that a clock that is behind does not refuse a renewed one.</summary>
    private string Sign(CertificateRequest request, DateTimeOffset now, TimeSpan lifetime, StampedSerial? serial)
    {
        using X509Certificate2 ca = X509Certificate2.CreateFromPem(certificate, key);
        TimeSpan left = ca.NotAfter.ToUniversalTime() - now;
        if (left <= TimeSpan.Zero || now < ca.NotBefore.ToUniversalTime())
            throw new CryptographicException($"the CA {ca.Subject} has expired, or this machine's clock is wrong");
        if (ca.Extensions.OfType<X509SubjectKeyIdentifierExtension>().FirstOrDefault() is { } identifier)
            request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(identifier));
        using ECDsa? ecdsa = ca.GetECDsaPrivateKey();
        using RSA? rsa = ca.GetRSAPrivateKey();
        X509SignatureGenerator signer = ecdsa is null ? X509SignatureGenerator.CreateForRSA(rsa!, RSASignaturePadding.Pkcs1) : X509SignatureGenerator.CreateForECDsa(ecdsa);
        DateTimeOffset end = now + (left < lifetime ? left : lifetime);
        using X509Certificate2 made = request.Create(ca.SubjectName, signer, ca.NotBefore.ToUniversalTime(), end, serial?.Draw() ?? SecureRandom.Bytes(SerialBytes));
        return made.ExportCertificatePem() + "\n";
    }

    private static void AddCaExtensions(CertificateRequest request)
    {
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
    }

    private static X500DistinguishedName Named(string commonName)
    {
        X500DistinguishedNameBuilder name = new();
        name.AddCommonName(commonName);
        return name.Build();
    }

    private static X509EnhancedKeyUsageExtension UsagesOf(Subject subject)
    {
        OidCollection usages = [];
        if (subject.Hosts.Count > 0)
            usages.Add(new Oid("1.3.6.1.5.5.7.3.1"));
        if (subject.IsClient)
            usages.Add(new Oid("1.3.6.1.5.5.7.3.2"));
        return new X509EnhancedKeyUsageExtension(usages, critical: false);
    }

    public static X509Extension NamesOf(IEnumerable<string> hosts)
    {
        SubjectAlternativeNameBuilder names = new();
        foreach (string host in hosts)
        {
            if (IPAddress.TryParse(host, out IPAddress? address))
                names.AddIpAddress(address);
            else
                names.AddDnsName(host);
        }

        return names.Build();
    }
}

/// <summary>Whom a certificate is for.</summary>
/// <param name="Name">Its common name.</param>
/// <param name="Hosts">The DNS names and IP addresses at which it may serve. Without any, it cannot serve.</param>
/// <param name="IsClient">True if it may be shown to a server.</param>
internal sealed record Subject(string Name, IReadOnlyList<string> Hosts, bool IsClient);
