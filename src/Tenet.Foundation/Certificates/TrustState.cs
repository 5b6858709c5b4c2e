using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Tenet.Foundation.Certificates.Verification;

namespace Tenet.Foundation.Certificates;

/// <summary>What the files of a <see cref="Trust"/> said at one moment. Immutable. It is never disposed, because a handshake may still use it.</summary>
internal sealed class TrustState
{
    /// <summary>Java refuses a handshake message of more than 32 KiB. A handshake that names no CA lets the client choose freely.</summary>
    private const int CaNamesBytesMax = 30_000;

    private readonly Dictionary<string, FileReading> _readings;
    private readonly RevocationList _revoked = RevocationList.None;
    private readonly List<Expiry> _expiries = [];

    /// <param name="files">The paths.</param>
    /// <param name="readings">The contents, by path.</param>
    /// <param name="earlier">What this replaces; null at the start.</param>
    /// <exception cref="TrustException">A file could not be read, or cannot be used.</exception>
    public TrustState(TrustFiles files, Dictionary<string, FileReading> readings, TrustState? earlier)
    {
        _readings = readings;
        if (readings.Count > 0 && OpenSsl.Problem("TLS") is { } missing)
            throw new TrustException(TrustPart.Pair, missing);
        X509Certificate2Collection? caNames = files.Serves ? [] : null;
        Pair = ReadPair(TrustPart.Pair, files.Cert, files.Key, caNames);
        OutgoingPair = ReadPair(TrustPart.OutgoingPair, files.OutgoingCert, files.OutgoingKey, caNames: null) ?? Pair;
        if (files.Crl.Length > 0)
            _revoked = Parse(TrustPart.Crls, files.Crl, static file => RevocationList.Parse(file.Bytes));
        if (files.Ca.Length > 0)
        {
            Verifier = Parse(TrustPart.Cas, files.Ca, file => CertificateVerifier.OfPem(file.Text).Without(IsRevokedCa));
            _expiries.AddRange(Expiry.FirstOf(TrustPart.Cas, files.Ca, Verifier.Cas));

            // After the pair is made. Otherwise the runtime would add CAs of the CA file to the chain that it sends.
            caNames?.AddRange(Parse(TrustPart.Cas, files.Ca, _ => CasToName()));
        }

        NamedCas = [.. caNames ?? []];
        if (earlier is null)
            return;
        Recorded = earlier.Recorded;
        RequireWhole(TrustPart.Pair, files.Cert, earlier);
        RequireWhole(TrustPart.OutgoingPair, files.OutgoingCert, earlier);
        RequireWhole(TrustPart.Cas, files.Ca, earlier);
        bool isRenewed = HasChanged(files.OutgoingCert.Length > 0 ? files.OutgoingCert : files.Cert, earlier);
        Generation = earlier.Generation + (isRenewed || !Verifier.TrustsAllOf(earlier.Verifier) ? 1 : 0);
    }

    /// <summary>The own certificate and key; null if there are none. A server's handshake with it names the CAs of the CA file.</summary>
    public SslStreamCertificateContext? Pair { get; }

    /// <summary>The same for outgoing connections.</summary>
    public SslStreamCertificateContext? OutgoingPair { get; }

    /// <summary>The CAs that a server's handshake names.</summary>
    public IReadOnlyList<X509Certificate2> NamedCas { get; }

    public CertificateVerifier Verifier { get; } = CertificateVerifier.OfSystem;

    /// <summary>For each file of certificates, the one that expires first.</summary>
    public IReadOnlyList<Expiry> Expiries => _expiries;

    /// <summary>Grows when outgoing connections should be replaced: their own certificate has changed, or a CA or a server is no longer trusted.</summary>
    public int Generation { get; private set; }

    /// <summary>The revocations beside those of the files.</summary>
    public IRevokedCertificates? Recorded { get; private set; }

    /// <summary>Gets the same files with these revocations.</summary>
    public TrustState With(IRevokedCertificates? recorded)
    {
        if (recorded == Recorded)
            return this;
        var changed = (TrustState)MemberwiseClone();
        changed.Recorded = recorded;
        changed.Generation += recorded?.Generation > Recorded?.Generation ? 1 : 0;
        return changed;
    }

    /// <summary>Gets the reason if the other side's certificate, or one that came with it, is revoked; null otherwise.</summary>
    public string? Revocation(Verdict verdict) => ListedRevocation(verdict) ?? RecordedRevocation(verdict);

    /// <summary>The same, only by the revocation lists.</summary>
    public string? ListedRevocation(Verdict verdict) => verdict.Shown.FirstOrDefault(_revoked.Names) is { } revoked ? RevocationOf(revoked) : null;

    /// <summary>The same, only by <see cref="Recorded"/>.</summary>
    public string? RecordedRevocation(Verdict verdict) => verdict.Leaf is { } leaf && Recorded?.Contains(leaf) == true ? RevocationOf(leaf) : null;

    private static string RevocationOf(Certificate revoked) => $"transport: certificate serial {revoked.Serial.ToLowerInvariant()} revoked";

    /// <summary>A root cannot be revoked. Its serial number may equal that of a certificate that it has issued.</summary>
    private bool IsRevokedCa(Certificate ca) => !ca.NamesAsIssuer(ca) && _revoked.Names(ca);

    private bool HasChanged(string path, TrustState earlier) => path.Length > 0 && !_readings[path].HasSameBytes(earlier._readings[path]);

    /// <summary>The start accepts what etcd accepts, so a file that is unchanged since then is not judged again.</summary>
    private void RequireWhole(TrustPart part, string path, TrustState earlier)
    {
        if (!HasChanged(path, earlier))
            return;
        string text = _readings[path].Text;
        if (!PemBlocks.AreWhole(text))
            throw new TrustException(part, $"{path}: a PEM block is incomplete or damaged");
        if (PemBlocks.Decode(text, "CERTIFICATE").Count == 0)
            throw new TrustException(part, $"{path} has no certificate");
    }

    private T Parse<T>(TrustPart part, string path, Func<FileReading, T> parse)
    {
        try
        {
            return parse(_readings[path]);
        }
        catch (Exception failure) when (failure is FormatException or CryptographicException)
        {
            throw new TrustException(part, $"{path}: {failure.Message}", failure);
        }
    }

    private SslStreamCertificateContext? ReadPair(TrustPart part, string certFile, string keyFile, X509Certificate2Collection? caNames)
    {
        if (certFile.Length == 0)
            return null;

        // Windows can name only the CAs of one of its stores.
        bool namesCas = caNames is not null && (OperatingSystem.IsLinux() || OperatingSystem.IsMacOS());
        SslCertificateTrust? names = namesCas ? SslCertificateTrust.CreateForX509Collection(caNames!, sendTrustInHandshake: true) : null;
        try
        {
            SslStreamCertificateContext pair = PemKeyPair.Read(_readings[certFile].Text, _readings[keyFile].Text, names);
            _expiries.AddRange(Expiry.FirstOf(part, certFile, pair));
            return pair;
        }
        catch (Exception failure) when (failure is FormatException or CryptographicException)
        {
            throw new TrustException(part, failure.Message, failure);
        }
    }

    private X509Certificate2[] CasToName()
    {
        Certificate[] cas = [.. Verifier.Cas.DistinctBy(static ca => Convert.ToHexString(ca.Subject.Span))];
        bool areTooMany = cas.Sum(static ca => ca.Subject.Length + sizeof(ushort)) > CaNamesBytesMax;
        return areTooMany ? [] : Array.ConvertAll(cas, static ca => X509CertificateLoader.LoadCertificate(ca.Raw.ToArray()));
    }
}
