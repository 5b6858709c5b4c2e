using Tenet.Foundation.Certificates;
using Tenet.Foundation.Certificates.Verification;

namespace Tenet.App.Kubernetes;

/// <summary>The certificates of the chart's users that are not those in their Secrets (docs/spec/chart.md).</summary>
/// <param name="current">The certificates in the Secrets, by their common names.</param>
internal sealed class ReplacedCertificates(ILookup<string, Certificate> current) : IRevokedCertificates
{
    /// <summary>The key of the server's Secret that has the users' certificates. The kubelet delivers it, so a member needs neither the API server nor the users' keys.</summary>
    public const string FileName = "users.crt";

    public int Generation => 0;

    /// <summary>Gets a function that follows the file beside the clients' CA. While that is missing or cannot be read, the last content counts. Any thread.</summary>
    public static Func<IRevokedCertificates?> Beside(string caFile)
    {
        string path = Path.Combine(Path.GetDirectoryName(caFile) ?? "", FileName);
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
                known = Read(file) ?? known;
                Volatile.Write(ref seen, file);
                return known;
            }
        };
    }

    /// <summary>Another CA's certificate never is: an operator who brings one leaves the file behind.</summary>
    public bool Contains(Certificate leaf) =>
        current[leaf.CommonName].Any(own => own.Issuer.Span.SequenceEqual(leaf.Issuer.Span) && !own.Key.Raw.Span.SequenceEqual(leaf.Key.Raw.Span));

    private static ReplacedCertificates? Read(FileReading file)
    {
        try
        {
            return new(PemBlocks.Decode(file.Text, "CERTIFICATE").Select(Certificate.Parse).ToLookup(static user => user.CommonName, StringComparer.Ordinal));
        }
        catch (Exception failure) when (failure is TrustException or FormatException)
        {
            return null;
        }
    }
}
