using Tenet.Archive;
using Tenet.CommandLine;
using Tenet.Foundation.Logging;

namespace Tenet.Offline.Archives;

/// <summary>
/// A restore whose token the user gives. It is refused if it would mix the histories of two clusters, give the new members different states, or let
/// the revision go back.
/// </summary>
/// <remarks>
/// Members are restored one after the other with the same command. The first ones may run already, and have begun the new timeline. So that one is left out
/// when the source is chosen, and its origin must be what this restore gives.
/// </remarks>
internal sealed class RestorePlan
{
    private readonly Timelines _others;
    private readonly string _cluster;
    private readonly ulong? _bump;
    private readonly bool _isAlone;
    private readonly TimelineOrigin? _begun;

    /// <param name="archive">The archive.</param>
    /// <param name="resolver">Finds the timeline.</param>
    /// <param name="target">The wanted state.</param>
    /// <param name="cluster">The ID of the new cluster.</param>
    /// <param name="members">The number of its members.</param>
    /// <param name="bump">The number that is added to the revision; null for one that is enough.</param>
    /// <exception cref="CommandException">The restore is refused.</exception>
    public RestorePlan(ArchiveReader archive, MomentResolver resolver, ArchiveTarget target, string cluster, int members, ulong? bump)
    {
        if (members > 1 && target.Revision is null && target.Index is null)
            throw Refusal("all members must begin with the same state: give each member the same --to, such as --to latest");
        (_others, _cluster, _bump, _isAlone) = (archive.Timelines.Without(cluster), cluster, bump, members == 1);
        if (archive.Timelines.Find(cluster) is { } own)
            _begun = members > 1 && own.Origin is { } origin && !cluster.Equals(archive.NamedCluster, StringComparison.OrdinalIgnoreCase) ? origin : throw Taken();
        Source = archive.NamedCluster.Length == 0 && _begun is not null
            ? _others.Find(_begun.Parent) ?? throw Taken()
            : resolver.Choose(_others, target);
        bool isOtherBump = bump is not null && bump != _begun?.RevisionBump;
        if (_begun is not null && (_begun.Parent != Source.Cluster || isOtherBump || !(target.Index == _begun.Fork.Index || target.Revision == _begun.Fork.Revision)))
            throw Taken();
    }

    public Timeline Source { get; }

    /// <summary>Checks the state that the archive has given, before a data directory is made from it.</summary>
    /// <returns>What the new cluster will tell the archive.</returns>
    /// <exception cref="CommandException">The restore is refused.</exception>
    public TimelineOrigin Confirm(ArchivePoint state, DateTimeOffset now, ILog log)
    {
        if (_begun is not null)
            return _begun.Fork.Index == state.Index ? _begun.AsRestored() : throw Taken();
        ulong bump = new RevisionBump(_others, new ArchivedState(Source, state), _isAlone ? now : null).Choose(_bump, log);
        return new TimelineOrigin(_cluster, Source.Cluster, Source.Root, state, bump, now);
    }

    private CommandException Taken() => Refusal(
        (_begun is null
            ? $"the new cluster would have the ID of an archived one, {_cluster}: "
            : $"the archive has a cluster with the new one's ID, {_cluster}. For another member of it, give --cluster {_begun.Parent} --to-index {_begun.Fork.Index} and no --bump-revision. "
                + "For a new cluster, ")
        + $"give it another --initial-cluster-token, such as restored-{_others.All.Count + 1}, or restore with --to, which needs none");

    private static CommandException Refusal(string message) => new(ExitCode.BadArguments, message);
}
