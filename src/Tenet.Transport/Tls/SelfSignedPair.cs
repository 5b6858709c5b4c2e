using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Randomness;

namespace Tenet.Transport.Tls;

/// <summary>
/// Generates a self-signed certificate (docs/spec/api.md, 6.2: auto-tls) once, and reuses it from its directory afterwards.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class SelfSignedPair
{
    private const int SerialBytes = 16;

    /// <summary>Loads or generates the certificate.</summary>
    /// <param name="directory">The directory of the certificate and its key.</param>
    /// <param name="hosts">The hosts that the certificate is valid for.</param>
    /// <param name="years">The validity in years of 365 days.</param>
    /// <param name="log">Receives a line if a certificate is generated.</param>
    /// <returns>
    /// Settings with the certificate for both directions. Clients with these settings accept any certificate, because nobody can verify
    /// self-signed ones.
    /// </returns>
    /// <exception cref="TlsSettingsException">The certificate cannot be generated.</exception>
    public static TlsSettings Ensure(string directory, IEnumerable<string> hosts, ulong years, ILog log)
    {
        if (years == 0)
            throw new TlsSettingsException("selfSignedCertValidity is invalid,it should be greater than 0");
        string certFile = Path.GetFullPath(Path.Combine(directory, "cert.pem"));
        string keyFile = Path.GetFullPath(Path.Combine(directory, "key.pem"));
        try
        {
            if (IsMissing(certFile) || IsMissing(keyFile))
                Make(directory, certFile, keyFile, hosts, years, log);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            throw new TlsSettingsException(failure.Message, failure);
        }

        return new TlsSettings { CertFile = certFile, KeyFile = keyFile, ClientCertFile = certFile, ClientKeyFile = keyFile, SkipServerVerification = true };
    }

    private static void Make(string directory, string certFile, string keyFile, IEnumerable<string> hosts, ulong years, ILog log)
    {
        OsFileSystem files = OsFileSystem.ForOutput;
        DurableDirectory.Create(files, directory);
        DateTimeOffset from = DateTimeOffset.UtcNow;
        DateTimeOffset until = from.AddDays(Math.Min(years, 7000) * 365d);
        log.Warn("automatically generate certificates", new LogField("certificate-validity-bound-not-after", until.ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture)));
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP521);
        CertificateRequest request = new("O=etcd", key, HashAlgorithmName.SHA512);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(certificateAuthority: true, hasPathLengthConstraint: false, 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyEncipherment | X509KeyUsageFlags.DigitalSignature | X509KeyUsageFlags.CrlSign, critical: true));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid("1.3.6.1.5.5.7.3.1")], critical: false));
        AddNames(request, hosts);
        byte[] serial = SecureRandom.Bytes(SerialBytes);
        // A positive number without leading zeros.
        serial[0] = (byte)((serial[0] & 0x7F) | 0x40);
        using X509Certificate2 certificate = request.Create(request.SubjectName, X509SignatureGenerator.CreateForECDsa(key), from, until, serial);

        // A crash between the two renamings must not leave a new file beside an old one.
        DurableName.Delete(files, keyFile);
        using DurableFile newCertificate = new(files, certFile, permissions: FilePermissions.Shared);
        using DurableFile newKey = new(files, keyFile);
        newCertificate.Write(Encoding.ASCII.GetBytes(certificate.ExportCertificatePem() + "\n"));
        newKey.Write(Encoding.ASCII.GetBytes(key.ExportECPrivateKeyPem() + "\n"));
        DurableFile.Finish(newCertificate, newKey);
        log.Info("created cert file", new LogField("path", certFile));
        log.Info("created key file", new LogField("path", keyFile));
    }

    /// <summary>etcd and older releases do not sync these files, so a power cut may have left them empty.</summary>
    private static bool IsMissing(string path) => new FileInfo(path) is { Exists: false } or { Length: 0 };

    private static void AddNames(CertificateRequest request, IEnumerable<string> hosts)
    {
        SubjectAlternativeNameBuilder names = new();
        bool any = false;
        foreach (string host in hosts.Distinct(StringComparer.Ordinal))
        {
            if (IPAddress.TryParse(host, out IPAddress? address))
                names.AddIpAddress(address);
            else if (Uri.CheckHostName(host) == UriHostNameType.Dns)
                names.AddDnsName(host);
            else
                continue;
            any = true;
        }

        if (any)
            request.CertificateExtensions.Add(names.Build());
    }
}
