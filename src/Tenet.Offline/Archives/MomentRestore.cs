using System.Globalization;
using Tenet.Archive;
using Tenet.CommandLine;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Text;
using Tenet.Offline.Commands;
using Tenet.State.Backends;
using Tenet.State.Members;

namespace Tenet.Offline.Archives;

/// <summary>A restore that is given only a moment. It works out the bump and the new cluster's token (docs/spec/archive.md, 7).</summary>
/// <remarks>
/// The token, and so every ID, is derived from the state and the bump. Members that would begin differently get different cluster IDs, and refuse each other.
/// </remarks>
/// <param name="archive">The archive.</param>
/// <param name="resolver">Makes the database.</param>
/// <param name="member">The member that is restored.</param>
internal sealed class MomentRestore(ArchiveReader archive, MomentResolver resolver, RestoreFlags member)
{
    private const int CopyWaitSeconds = 10;
    private const string ForNewCluster = "For a new cluster, give all members another --initial-cluster-token";

    /// <summary>Makes the database.</summary>
    /// <returns>What the new cluster will tell the archive.</returns>
    /// <exception cref="CommandException">The restore is refused.</exception>
    /// <exception cref="IOException">The archive does not give the state.</exception>
    public async Task<TimelineOrigin> BuildAsync(ArchiveTarget target)
    {
        if (Begun(target) is not { Origin: { } origin } begun || !await AwaitsMemberAsync(begun.Catalog, origin))
            return Found(resolver.Build(target));
        ArchivedState built = resolver.Build(archive.Timelines.Choose(origin.Parent), target);
        if (built.State.Index != origin.Fork.Index)
            return Found(built);
        archive.Log.Warn($"this member joins the cluster {origin.Cluster}, which was restored at {ArchivePoint.Text(origin.RestoredAt)} and has run without it. {ForNewCluster}");
        return origin.AsRestored();
    }

    public string TokenOf(TimelineOrigin origin) =>
        string.Create(CultureInfo.InvariantCulture, $"{member.Token}/{origin.Parent}-r{origin.Fork.Revision}-e{origin.Fork.Index}+{origin.RevisionBump}");

    private string ClusterOf(TimelineOrigin origin) => HexId.Text(member.Cluster(TokenOf(origin)).ClusterId);

    private TimelineOrigin Found(ArchivedState built)
    {
        ulong bump = new RevisionBump(archive.Timelines, built, member.Members == 1 ? DateTimeOffset.UtcNow : null).Choose(member.RevisionBump, archive.Log);
        TimelineOrigin origin = new("", built.Timeline.Cluster, built.Timeline.Root, built.State, bump, DateTimeOffset.UtcNow);
        string cluster = ClusterOf(origin);
        if (archive.Timelines.Find(cluster) is not null)
            throw new CommandException(ExitCode.BadArguments, $"the new cluster would have the ID of an archived one, {cluster}. {ForNewCluster}");
        return origin with { Cluster = cluster };
    }

    /// <summary>The timeline that other members may have begun with the same command.</summary>
    private Timeline? Begun(ArchiveTarget target)
    {
        if (member.Members == 1)
            return null;
        return archive.Timelines.Living().LastOrDefault(each => each.Origin is { } origin && ClusterOf(origin) == each.Cluster && MayHaveMade(target, origin));
    }

    /// <summary>Reads the moment as the first members did, before their timeline was in the archive.</summary>
    private bool MayHaveMade(ArchiveTarget target, TimelineOrigin origin)
    {
        if (target.Time >= origin.RestoredAt || (member.RevisionBump ?? origin.RevisionBump) != origin.RevisionBump)
            return false;
        try
        {
            Timeline source = resolver.Choose(archive.Timelines.Without(origin.Cluster), target);
            return source.Cluster == origin.Parent && target switch
            {
                { Index: { } index } => index == origin.Fork.Index,
                { Revision: { } revision } => revision == origin.Fork.Revision,
                { Time: { } time } => resolver.MarkAt(source, time)?.Index == origin.Fork.Index,
                _ => source.Catalog.End.Index == origin.Fork.Index,
            };
        }
        catch (ArchiveException)
        {
            return false;
        }
    }

    /// <summary>
    /// Tells a late member from a second restore with the same command. A member publishes its client URLs when it starts, so a cluster that has them has
    /// run with this member, and must not begin again under its ID.
    /// </summary>
    private async Task<bool> AwaitsMemberAsync(ArchiveCatalog catalog, TimelineOrigin origin)
    {
        for (int waited = 0; catalog.Bases.Count == 0 && waited < CopyWaitSeconds; waited++)
        {
            await Task.Delay(TimeSpan.FromSeconds(1), archive.Cancellation);
            catalog = ArchiveCatalog.Read(archive.Objects, catalog.Cluster, archive.Cancellation);
        }

        try
        {
            ulong id = member.Cluster(TokenOf(origin)).Self.Id;
            return resolver.Inspect(new Timeline(catalog, origin), default, (_, path) => HasNeverStarted(path, id));
        }
        catch (IOException failure)
        {
            throw new CommandException(
                ExitCode.Error,
                $"cannot tell whether the cluster {origin.Cluster}, which was restored to this state, waits for this member: {failure.Message}. "
                + $"If it runs, try again after tenetctl backup now. {ForNewCluster}",
                failure);
        }
    }

    private bool HasNeverStarted(string database, ulong id)
    {
        using Backend backend = Backend.Open(archive.Files, database, new BackendOptions { ReadOnly = true });
        return new MemberStore(backend).Current.Find(id) is { ClientUrls.Count: 0 };
    }
}
