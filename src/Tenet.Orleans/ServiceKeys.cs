using System.Globalization;
using Orleans.Configuration;
using Tenet.Client;

namespace Tenet.Orleans;

/// <summary>The keys of an Orleans service in the cluster, and the revisions that Orleans knows as ETags.</summary>
internal static class ServiceKeys
{
    public static string Membership(ClusterOptions options, string clusterId) => $"{Root(options)}/membership/{Escaped(clusterId)}/";

    /// <summary>Outside the prefix of the rows, because the first release of this package reads every key there as a row.</summary>
    public static string Heartbeats(ClusterOptions options, string clusterId) => $"{Root(options)}/heartbeats/{Escaped(clusterId)}/";

    public static string Reminders(ClusterOptions options) => $"{Root(options)}/reminders/";

    public static string Directory(ClusterOptions options, string name) => $"{Root(options)}/directory/{Escaped(options.ClusterId)}/{Escaped(name)}/";

    public static string Storage(ClusterOptions options, string name) => $"{Root(options)}/storage/{Escaped(name)}/";

    /// <summary>Escapes slashes in a name, because a slash separates the parts of a key.</summary>
    public static string Escaped(string name) => name.Replace("%", "%25", StringComparison.Ordinal).Replace("/", "%2F", StringComparison.Ordinal);

    public static string ETag(long revision) => revision.ToString(CultureInfo.InvariantCulture);

    /// <summary>True if the key was last changed at this revision. Always false for an ETag that is not a revision.</summary>
    public static Condition HasETag(string key, string? etag) => Condition.ModRevision(
        key, Comparison.Equal, long.TryParse(etag, NumberStyles.None, CultureInfo.InvariantCulture, out long revision) ? revision : -1);

    private static string Root(ClusterOptions options) => $"orleans/{Escaped(options.ServiceId)}";
}
