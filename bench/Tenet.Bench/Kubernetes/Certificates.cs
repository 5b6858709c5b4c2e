using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Tenet.Bench.Kubernetes;

/// <summary>A CA and one certificate for 127.0.0.1 that members and clients use. The keys are RSA 2048, as kubeadm makes them.</summary>
internal sealed record Certificates(string CaFile, string CertFile, string KeyFile)
{
    private const int KeyBits = 2048;

    public static Certificates Write(string directory, string caName = "bench-ca")
    {
        Directory.CreateDirectory(directory);
        DateTimeOffset from = DateTimeOffset.UtcNow.AddHours(-1);
        DateTimeOffset to = from.AddDays(2);
        using var caKey = RSA.Create(KeyBits);
        CertificateRequest caRequest = new($"CN={caName}", caKey, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        caRequest.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        caRequest.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, critical: true));
        using X509Certificate2 ca = caRequest.CreateSelfSigned(from, to);

        using var key = RSA.Create(KeyBits);
        CertificateRequest request = new("CN=bench", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        SubjectAlternativeNameBuilder names = new();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        using X509Certificate2 leaf = request.Create(ca, from, to, [1]);

        Certificates files = In(directory);
        File.WriteAllText(files.CaFile, ca.ExportCertificatePem());
        File.WriteAllText(files.CertFile, leaf.ExportCertificatePem());
        File.WriteAllText(files.KeyFile, key.ExportPkcs8PrivateKeyPem());
        return files;
    }

    public Certificates CopyTo(string directory)
    {
        Directory.CreateDirectory(directory);
        Certificates copy = In(directory);
        File.Copy(CaFile, copy.CaFile);
        File.Copy(CertFile, copy.CertFile);
        File.Copy(KeyFile, copy.KeyFile);
        return copy;
    }

    public SslClientAuthenticationOptions ClientOptions()
    {
        X509ChainPolicy policy = new() { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        policy.CustomTrustStore.ImportFromPemFile(CaFile);
        return new SslClientAuthenticationOptions
        {
            TargetHost = IPAddress.Loopback.ToString(),
            ApplicationProtocols = [SslApplicationProtocol.Http2],
            ClientCertificateContext = SslStreamCertificateContext.Create(X509Certificate2.CreateFromPemFile(CertFile, KeyFile), null, offline: true),
            CertificateChainPolicy = policy,
        };
    }

    private static Certificates In(string directory) => new(Path.Combine(directory, "ca.pem"), Path.Combine(directory, "cert.pem"), Path.Combine(directory, "key.pem"));
}
