using Tenet.Foundation.Metrics;
using Tenet.Protocol.Tenetpb;
using Tenet.State.Members;

namespace Tenet.Server.Features.Pki;

/// <summary>The expiry of users' certificates, as a metric.</summary>
internal static class PkiMetrics
{
    private const int UsersMax = 100;

    public static void Register(MetricRegistry registry, ClusterRecordStore store, TimeProvider clock) => registry.Computed(
        "tenet_user_certificate_expiry_timestamp_seconds",
        "When a user's newest certificate from 'user issue --valid-for' expires, for the first 100, of which at most 50 have expired. Where names are hidden, only the first.",
        MetricKind.Gauge,
        "user",
        () => Expiries(store, clock).Take(UsersMax),
        () => Expiries(store, clock).Take(1).Select(static first => ("", first.End)));

    /// <summary>Users that expired long ago must not hide those that expire next.</summary>
    private static IEnumerable<(string User, double End)> Expiries(ClusterRecordStore store, TimeProvider clock)
    {
        if (store.Current is not { Ca: not null } record)
            return [];
        long now = clock.GetUtcNow().ToUnixTimeSeconds();
        RecordedCertificate[] all = [.. UserCertificates.ShortLived(record).OrderBy(static issued => issued.Expires)];
        int expired = all.Count(issued => issued.Expires < now);
        return all.Skip(expired - (UsersMax / 2)).Select(static issued => (issued.User, (double)issued.Expires));
    }
}
