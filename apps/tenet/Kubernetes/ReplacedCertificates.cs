using Tenet.Foundation.Certificates;
using Tenet.Foundation.Certificates.Verification;
using Tenet.Server.Features.Pki;

namespace Tenet.App.Kubernetes;

/// <summary>The certificates of the chart that are not those in their Secrets (docs/spec/chart.md).</summary>
/// <param name="current">The certificates in the Secrets, by their common names.</param>
/// <param name="replaces">Says whether a certificate in a Secret replaces another one with its name and issuer.</param>
internal sealed class ReplacedCertificates(ILookup<string, Certificate> current, Func<Certificate, Certificate, bool> replaces) : IRevokedCertificates
{
    /// <summary>The key of the server's Secret that has the users' certificates. The kubelet delivers it, so a member needs neither the API server nor the users' keys.</summary>
    public const string FileName = "users.crt";

    /// <summary>The kubelet needs up to two minutes to update a pod's files, and the clocks of the Job and the members may differ.</summary>
    private const int PeerOverlapSeconds = 300;

    public int Generation => 0;

    private long NewestStamp { get; } = current.SelectMany(static named => named).Select(StampOf).DefaultIfEmpty().Max();

    /// <summary>Gets a function that follows the file beside the clients' CA. Any thread.</summary>
    public static Func<IRevokedCertificates?> OfUsers(string caFile) =>
        Follow(Path.Combine(Path.GetDirectoryName(caFile) ?? "", FileName), static (own, other) => !own.Key.Raw.Span.SequenceEqual(other.Key.Raw.Span));

    /// <summary>
    /// Gets a function that follows the certificate which all members share. The pods get a new one at different times. So a newer one is never
    /// refused, and an older one only after the overlap. Any thread.
    /// </summary>
    public static Func<IRevokedCertificates?> OfPeers(string certFile, TimeProvider clock)
    {
        Func<ReplacedCertificates?> older = Follow(certFile, static (own, other) => StampOf(other) < StampOf(own));
        return () => older() is { } replaced && clock.GetUtcNow().ToUnixTimeSeconds() >= replaced.NewestStamp + PeerOverlapSeconds ? replaced : null;
    }

    /// <summary>Another CA's certificate never is: an operator who brings one leaves the file behind.</summary>
    public bool Contains(Certificate leaf) => current[leaf.CommonName].Any(own => own.Issuer.Span.SequenceEqual(leaf.Issuer.Span) && replaces(own, leaf));

    private static long StampOf(Certificate certificate) => StampedSerial.Read(Convert.FromHexString(certificate.Serial))?.Stamp ?? 0;

    /// <summary>While the file is missing or cannot be read, its last content counts.</summary>
    private static Func<ReplacedCertificates?> Follow(string path, Func<Certificate, Certificate, bool> replaces)
    {
        Lock reading = new();
        FileReading? seen = null;
        ReplacedCertificates? known = null;
        return () =>
        {
            if (Volatile.Read(ref seen)?.IsCurrent() == true)
                return known;
            lock (reading)
            {
                FileReading file = new(path, TrustPart.Crls);
                known = Read(file) is { } listed ? new(listed, replaces) : known;
                Volatile.Write(ref seen, file);
                return known;
            }
        };
    }

    private static ILookup<string, Certificate>? Read(FileReading file)
    {
        try
        {
            return PemBlocks.Decode(file.Text, "CERTIFICATE").Select(Certificate.Parse).ToLookup(static one => one.CommonName, StringComparer.Ordinal);
        }
        catch (Exception failure) when (failure is TrustException or FormatException)
        {
            return null;
        }
    }
}
