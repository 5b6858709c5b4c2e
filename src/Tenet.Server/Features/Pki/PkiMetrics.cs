using Tenet.Foundation.Metrics;
using Tenet.State.Members;

namespace Tenet.Server.Features.Pki;

/// <summary>The expiry of users' certificates, as a metric.</summary>
internal static class PkiMetrics
{
    private const int UsersMax = 100;

    public static void Register(MetricRegistry registry, ClusterRecordStore store) => registry.Computed(
        "tenet_user_certificate_expiry_timestamp_seconds",
        "When a user's newest certificate from 'user issue --valid-for' expires, for the first 100. Where names are hidden, only the first.",
        MetricKind.Gauge,
        "user",
        () => Expiries(store).Take(UsersMax),
        () => Expiries(store).Take(1).Select(static first => ("", first.End)));

    private static IEnumerable<(string User, double End)> Expiries(ClusterRecordStore store) => store.Current is { Ca: not null } record
        ? UserCertificates.ShortLived(record).OrderBy(static issued => issued.Expires).Select(static issued => (issued.User, (double)issued.Expires))
        : [];
}
