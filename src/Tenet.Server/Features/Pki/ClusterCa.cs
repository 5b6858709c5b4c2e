using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Tenet.Archive;
using Tenet.Foundation.Hashes;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Server.Features.Pki;

/// <summary>The CA in the cluster's record.</summary>
internal static class ClusterCa
{
    /// <summary>No user gets a certificate with such a name, so no client's certificate opens the peer port.</summary>
    public const string ReservedPrefix = "tenet:";

    public const string PeerName = ReservedPrefix + "peer";
    public const string ServerName = ReservedPrefix + "server";

    private const int NameBytes = 4;
    private const int EarlierPinsMax = 100;

    /// <summary>They must fit into the first messages of the join protocol.</summary>
    private const int EarlierCrossCertificatesMax = 7;

    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(3650);

    /// <summary>Makes a CA. Each has a name of its own, because revocation lists and some TLS libraries find a CA by its name.</summary>
    /// <exception cref="CryptographicException">The predecessor cannot sign.</exception>
    public static RecordedCa Create(ArchiveKeys keys, RecordedCa? predecessor, DateTimeOffset now)
    {
        Authority made = Authority.Create($"Tenet CA {Convert.ToHexStringLower(SecureRandom.Bytes(NameBytes))}", now, Lifetime);
        return new RecordedCa
        {
            Pin = PinOf(made.Certificate),
            Certificate = made.Certificate,
            Key = keys.Seal(made.Key),
            CrossCertificate = predecessor?.Open(keys).CrossSign(made.Certificate, now) ?? "",
            Expires = (now + Lifetime).ToUnixTimeSeconds(),
            EarlierPins = { predecessor?.EarlierPins.Prepend(predecessor.Pin).Take(EarlierPinsMax) ?? [] },
            EarlierCrossCertificates = { predecessor?.CrossCertificates().Take(EarlierCrossCertificatesMax) ?? [] },
        };
    }

    /// <summary>With these, a machine that has missed several changes of the CA can verify this one.</summary>
    public static IEnumerable<string> CrossCertificates(this RecordedCa ca) => ca.EarlierCrossCertificates.Prepend(ca.CrossCertificate).Where(static one => one.Length > 0);

    /// <summary>The current CA, and then the old one.</summary>
    public static IEnumerable<RecordedCa> TrustedCas(this ClusterRecord record) => new[] { record.Ca, record.OldCa }.OfType<RecordedCa>();

    /// <exception cref="CryptographicException">The keys do not open it.</exception>
    public static Authority Open(this RecordedCa ca, ArchiveKeys keys) => new(ca.Certificate, keys.Open(ca.Key));

    /// <exception cref="CryptographicException">It is no certificate.</exception>
    public static string PinOf(string certificate)
    {
        using X509Certificate2 parsed = X509Certificate2.CreateFromPem(certificate);
        return Convert.ToHexStringLower(Sha256.Of(parsed.RawData));
    }

    public static string PinOf(PublicKey key) => PinOfKey(key.ExportSubjectPublicKeyInfo());

    public static string PinOfKey(ReadOnlySpan<byte> subjectPublicKeyInfo) => Convert.ToHexStringLower(Sha256.Of(subjectPublicKeyInfo));
}
