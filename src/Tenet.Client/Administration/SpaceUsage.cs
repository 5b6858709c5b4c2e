using Tenet.Client.Prefixes;
using Tenet.Client.Space;

namespace Tenet.Client;

/// <summary>What takes the space below a prefix, as <c>tenetctl usage</c> counts it. Only keys that the user may read are counted.</summary>
public sealed class SpaceUsage
{
    internal SpaceUsage(SpaceCount count, KeyPrefix view)
    {
        Revision = count.Space.Header.Revision;
        Total = new(count.Space.Total, view, count.KnowsHistory);
        Prefixes = [.. count.Space.Prefixes.Select(row => new PrefixUsage(row, view, count.KnowsHistory))];
        NearestLimit = count.NearestLimit is { } limit ? new(limit, count.Space.HasNoSpaceAlarm) : null;
    }

    /// <summary>The revision that was counted.</summary>
    public long Revision { get; }

    /// <summary>All keys together. Its prefix is the one that was asked for, followed by the segments that all these keys share.</summary>
    public PrefixUsage Total { get; }

    /// <summary>The largest parts of <see cref="Total"/>, the largest first. Each is one segment longer, and a segment ends with <c>/</c>.</summary>
    public IReadOnlyList<PrefixUsage> Prefixes { get; }

    /// <summary>
    /// The limit that the answering member is nearest to, with all of its data, whatever the prefix is. Null if the user is not root, or if the
    /// member does not tell its quota, like etcd 3.5.
    /// </summary>
    public UsageLimit? NearestLimit { get; }
}
