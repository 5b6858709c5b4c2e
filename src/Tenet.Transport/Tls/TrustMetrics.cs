using Tenet.Foundation.Certificates;
using Tenet.Foundation.Metrics;

namespace Tenet.Transport.Tls;

/// <summary>Shows the expiry and the reloads of a program's TLS files. It follows the files until it is disposed.</summary>
internal sealed class TrustMetrics : IDisposable
{
    private volatile (string Name, TrustWatch Watch)[] _watches = [];

    public TrustMetrics(MetricRegistry metrics)
    {
        metrics.Computed(
            "tenet_tls_expiry_timestamp_seconds",
            "When the first certificate of a file expires: client, client-outgoing, client-ca, and the same for peer.",
            MetricKind.Gauge,
            "certificate",
            () => Expiries(static (expiry, _) => expiry.NotAfter.ToUnixTimeSeconds()));
        metrics.Computed(
            "tenet_tls_renewal_overdue",
            "1 if that certificate has less than 30 days and less than a fifth of its lifetime left.",
            MetricKind.Gauge,
            "certificate",
            () => Expiries(static (expiry, now) => expiry.IsOverdue(now) ? 1 : 0));
        metrics.Computed(
            "tenet_tls_reload_failing",
            "1 while the TLS files for clients or for peers cannot be used, so that earlier ones stay in force.",
            MetricKind.Gauge,
            "files",
            () => _watches.Select(static one => (one.Name, one.Watch.Trust.Problem is null ? 0.0 : 1.0)));
    }

    /// <summary>The certificate of each file that expires first, with its label.</summary>
    public IEnumerable<(string Name, Expiry Expiry)> Certificates =>
        _watches.SelectMany(static one => one.Watch.Trust.Current.Expiries.Select(expiry => (one.Name + Suffix(expiry.Part), expiry)));

    /// <summary>Why new files cannot be used.</summary>
    public IEnumerable<(string Name, string Problem)> Problems =>
        _watches.Select(static one => (one.Name, Problem: one.Watch.Trust.Problem?.Message ?? "")).Where(static one => one.Problem.Length > 0);

    /// <param name="name">Whom the files are for, as the label says it.</param>
    /// <param name="watch">The files; null if TLS is not used.</param>
    public void Add(string name, TrustWatch? watch)
    {
        if (watch is not { HasFiles: true })
            return;
        _watches = [.. _watches, (name, watch)];
        watch.Keep();
    }

    public void Dispose()
    {
        foreach ((_, TrustWatch watch) in _watches)
            watch.Stop();
    }

    private static string Suffix(TrustPart part) => part switch
    {
        TrustPart.OutgoingPair => "-outgoing",
        TrustPart.Cas => "-ca",
        _ => "",
    };

    private IEnumerable<(string Label, double Value)> Expiries(Func<Expiry, DateTimeOffset, double> value) =>
        from one in _watches
        from expiry in one.Watch.Trust.Current.Expiries
        select (one.Name + Suffix(expiry.Part), value(expiry, one.Watch.Clock.GetUtcNow()));
}
