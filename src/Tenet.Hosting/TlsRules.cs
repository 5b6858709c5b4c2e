using Tenet.Foundation.Certificates;
using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Findings;
using Tenet.Transport.Tls;

namespace Tenet.Hosting;

/// <summary>The findings about the member's TLS files.</summary>
/// <param name="trust">Follows the files.</param>
/// <param name="clock">The member's clock.</param>
/// <param name="hasOwnCa">True on a machine of <c>tenet init</c>, which renews its certificates.</param>
internal sealed class TlsRules(TrustMetrics trust, TimeProvider clock, bool hasOwnCa) : IFindingRules
{
    private static readonly TimeSpan Urgent = TimeSpan.FromDays(3);

    /// <summary>A certificate and its key are not replaced at the same moment.</summary>
    private static readonly TimeSpan ReloadGrace = TimeSpan.FromSeconds(10);

    public IEnumerable<Symptom> Look()
    {
        DateTimeOffset now = clock.GetUtcNow();
        foreach ((string name, Expiry expiry) in trust.Certificates.Where(one => one.Expiry.IsOverdue(now)))
            yield return new(Expires(name, expiry, expiry.NotAfter - now));
        foreach ((string name, string problem) in trust.Problems)
            yield return new(Unusable(name, problem)) { MinDuration = ReloadGrace, IsShownEarly = true };
    }

    public void Describe(MemberReport report) =>
        report.Certificates.AddRange(trust.Certificates.Select(static one => new CertificateExpiry { Name = one.Name, UnixSeconds = one.Expiry.NotAfter.ToUnixTimeSeconds() }));

    private static Finding Unusable(string name, string problem) => Finding.Of(
        "certificate-reload-failing", Levels.Warning, "New TLS files cannot be used",
        $"The earlier {name} files stay in force: {Phrases.Ended(problem)} Revocations have no effect, and a restart may fail.",
        "Repair the file before the member restarts.",
        problem);

    private Finding Expires(string name, Expiry expiry, TimeSpan left) => Finding.Of(
        "certificate-expires", left < Urgent ? Levels.Critical : Levels.Warning,
        left > TimeSpan.Zero ? "A certificate expires soon" : "A certificate has expired",
        $"The {name} certificate in {expiry.Path} {Phrases.Expires(left)}. From then on, new connections fail.",
        (hasOwnCa, expiry.Part) switch
        {
            (true, TrustPart.Cas) => "Run `tenetctl ca rotate`. If you have done so, `tenetctl ca status` names the next step.",
            (true, _) => "The member should have renewed it. Its log says why it could not.",
            _ => "Put a new certificate into that file. No restart is needed.",
        },
        expiry.Path);
}
