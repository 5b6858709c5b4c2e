using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Tenet.Foundation.Certificates.Verification;

namespace Tenet.Foundation.Certificates;

/// <summary>The lifetime of the certificate of a file that expires first.</summary>
internal sealed record Expiry(TrustPart Part, string Path, string Subject, DateTimeOffset NotBefore, DateTimeOffset NotAfter)
{
    private const int LifetimeParts = 5;

    private static readonly TimeSpan NoticeMax = TimeSpan.FromDays(30);

    /// <summary>True in the last 30 days, but only in the last fifth of the lifetime: tools renew short-lived certificates before that.</summary>
    public bool IsOverdue(DateTimeOffset now) => IsOverdue(NotBefore, NotAfter, now);

    /// <summary>The same for a certificate that is in no file of this program.</summary>
    public static bool IsOverdue(DateTimeOffset from, DateTimeOffset until, DateTimeOffset now) => until - now < NoticeMax && until - now < (until - from) / LifetimeParts;

    /// <summary>Gets the first of a certificate and its intermediate CAs.</summary>
    public static IEnumerable<Expiry> FirstOf(TrustPart part, string path, SslStreamCertificateContext pair) =>
        First(pair.IntermediateCertificates.Prepend(pair.TargetCertificate).Select(one => Of(part, path, one)));

    /// <summary>Gets the first of some CAs, if there is any. A CA does not count if a later one has its name.</summary>
    public static IEnumerable<Expiry> FirstOf(TrustPart part, string path, IEnumerable<Certificate> cas) => First(cas
        .Select(ca => new Expiry(part, path, new X500DistinguishedName(ca.Subject.Span).Name, ca.NotBefore, ca.NotAfter))
        .GroupBy(static ca => ca.Subject, static (_, namesakes) => namesakes.MaxBy(static ca => ca.NotAfter)!));

    private static Expiry Of(TrustPart part, string path, X509Certificate2 certificate) =>
        new(part, path, certificate.Subject, certificate.NotBefore.ToUniversalTime(), certificate.NotAfter.ToUniversalTime());

    private static IEnumerable<Expiry> First(IEnumerable<Expiry> all) => all.OrderBy(static one => one.NotAfter).Take(1);
}
