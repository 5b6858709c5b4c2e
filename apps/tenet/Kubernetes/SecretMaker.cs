using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Tenet.Foundation.Randomness;
using Tenet.Server.Features.Pki;

namespace Tenet.App.Kubernetes;

/// <summary>Makes the Secrets that are missing. It can be interrupted and repeated. Only a certificate whose hosts have changed is ever replaced.</summary>
internal sealed class SecretMaker(SecretStore secrets, TimeProvider clock)
{
    private const string PasswordAlphabet = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";
    private const int PasswordLength = 32;
    private const int ArchiveKeyBytes = 32;

    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(3650);

    public async Task MakeAsync(WantedSecrets wanted)
    {
        foreach (WantedAuthority authority in wanted.Authorities)
        {
            await MakeCertificatesAsync(authority);
            await ListUsersAsync(authority);
        }

        foreach (string name in wanted.Passwords)
            await secrets.EnsureAsync(name, static () => new() { ["password"] = SecureRandom.Text(PasswordAlphabet, PasswordLength) });
        if (wanted.TokenKey.Length > 0)
            await secrets.EnsureAsync(wanted.TokenKey, NewTokenKey);
        if (wanted.ArchiveKey.Length == 0)
            return;
        await secrets.EnsureAsync(wanted.ArchiveKey, static () => new() { ["backup.keys"] = Convert.ToBase64String(SecureRandom.Bytes(ArchiveKeyBytes)) });
        await secrets.RememberAsync(wanted.ArchiveKey);
    }

    private static Dictionary<string, string> NewTokenKey()
    {
        using ECDsa key = Authority.NewKey();
        return new() { ["token.key"] = key.ExportECPrivateKeyPem() + "\n" };
    }

    private static bool HasHosts(JsonNode secret, string[] hosts)
    {
        using X509Certificate2 certificate = X509Certificate2.CreateFromPem(SecretStore.Text(secret, "tls.crt"));
        return certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>()
            .SelectMany(static names => names.EnumerateDnsNames().Concat(names.EnumerateIPAddresses().Select(static address => address.ToString())))
            .ToHashSet(StringComparer.OrdinalIgnoreCase)
            .SetEquals(hosts);
    }

    private async Task MakeCertificatesAsync(WantedAuthority wanted)
    {
        JsonNode stored = await secrets.EnsureAsync(wanted.Secret, () => NewAuthority(wanted.Secret));
        Authority authority = new(SecretStore.Text(stored, "tls.crt"), SecretStore.Text(stored, "tls.key"));
        foreach (WantedCertificate certificate in wanted.Certificates)
        {
            JsonNode secret = await secrets.EnsureAsync(certificate.Secret, () => new(Issue(authority, certificate)) { ["ca.crt"] = authority.Certificate });
            if (certificate.Hosts.Length > 0 && !HasHosts(secret, certificate.Hosts))
                await secrets.ReplaceAsync(secret, Issue(authority, certificate));
        }
    }

    /// <summary>Tells the members which certificate each user has. The list is read first, so that a run with older certificates fails to write it.</summary>
    private async Task ListUsersAsync(WantedAuthority wanted)
    {
        foreach (WantedCertificate server in wanted.Certificates.Where(static certificate => certificate.Hosts.Length > 0))
        {
            JsonNode secret = await FindAsync(server);
            StringBuilder users = new();
            foreach (WantedCertificate user in wanted.Certificates.Where(static certificate => certificate.Hosts.Length == 0))
                users.Append(SecretStore.Text(await FindAsync(user), "tls.crt").Trim()).Append('\n');
            if (!users.Equals(SecretStore.Text(secret, ReplacedCertificates.FileName).AsSpan()))
                await secrets.ReplaceAsync(secret, new() { [ReplacedCertificates.FileName] = users.ToString() });
        }

        async Task<JsonNode> FindAsync(WantedCertificate certificate) =>
            await secrets.FindAsync(certificate.Secret) ?? throw new IOException($"the Secret {certificate.Secret} was deleted meanwhile");
    }

    private Dictionary<string, string> NewAuthority(string name)
    {
        Authority authority = Authority.Create(name, clock.GetUtcNow(), Lifetime);
        return new() { ["tls.crt"] = authority.Certificate, ["tls.key"] = authority.Key };
    }

    private Dictionary<string, string> Issue(Authority authority, WantedCertificate wanted)
    {
        using ECDsa key = Authority.NewKey();
        DateTimeOffset now = clock.GetUtcNow();
        StampedSerial serial = new(now.ToUnixTimeSeconds(), Owner: null);
        string certificate = authority.Issue(new Subject(wanted.CommonName, wanted.Hosts, IsClient: true), new PublicKey(key), now, Lifetime, serial);
        return new() { ["tls.crt"] = certificate, ["tls.key"] = key.ExportPkcs8PrivateKeyPem() + "\n" };
    }
}
