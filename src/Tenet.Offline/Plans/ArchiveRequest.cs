using Tenet.Archive;
using Tenet.Client.Past.Moments;
using Tenet.CommandLine;
using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Text;
using Tenet.Offline.Archives;
using Tenet.Offline.Output;
using Tenet.Offline.Snapshots;
using Tenet.Server;
using Tenet.Server.Plans;
using Tenet.Server.Startup;

namespace Tenet.Offline.Plans;

/// <summary>A request to make a cluster from its archive. The revision is bumped beyond all earlier ones.</summary>
/// <param name="Moment">A time, a revision or a point; empty or <c>latest</c> for the latest state.</param>
/// <param name="Replaces">The lost cluster; 0 if none is named.</param>
internal sealed record ArchiveRequest(string Moment, ulong Replaces) : RestoreRequest(Replaces)
{
    public override bool IsFromArchive => true;

    /// <summary>The archive to read; null for the member's own.</summary>
    public ArchiveObjects? Source { get; init; }

    public bool IsLatest => Moment is "" or "latest";

    /// <summary>Reads where the restored data has come from.</summary>
    public static TimelineOrigin OriginIn(MemberOptions options, MemberEnvironment environment)
    {
        string path = Path.Combine(options.MemberDirectory, TimelineOrigin.FileName);
        return TimelineOrigin.Parse(WholeFile.ReadOrEmpty(environment.Files, path), path);
    }

    /// <summary>Makes only the database of the archive's latest state, beside the restored data. If that is ambiguous, it takes the end of the restored timeline.</summary>
    /// <returns>Its path.</returns>
    /// <exception cref="IOException">That state cannot be restored.</exception>
    public string BuildLatest(MemberOptions options, MemberEnvironment environment)
    {
        string database = Path.Combine(Path.GetFullPath(options.DataDirectory), SnapshotRestore.SourceDatabase);
        ArchiveRequest named = this with { Replaces = Convert.ToUInt64(OriginIn(options, environment).Parent, 16) };
        new MomentResolver(named.Open(options, environment with { Log = NoLog.Instance }), database, NoProgress.Instance).Build(ArchiveMoment.Target(""));
        return database;
    }

    public override async Task BuildAsync(MemberOptions options, MemberEnvironment environment)
    {
        DurableDirectory.Create(environment.Files, options.DataDirectory);
        string database = Path.Combine(Path.GetFullPath(options.DataDirectory), SnapshotRestore.SourceDatabase);
        TimelineOrigin origin = Build(options, environment, database);
        RestoreOptions restore = SnapshotRequest.For(options, environment, database);
        await SnapshotRequest.RunAsync(restore with { SkipHashCheck = true, RevisionBump = origin.RevisionBump, Origin = origin, CleansUp = true }, environment);
        environment.Log.Warn("restored the cluster from the archive", new LogField("point", ArchiveMoment.PointOf(origin.Parent, origin.Fork).ToString()));
    }

    /// <summary>An archive has unrelated clusters after a restore from a snapshot. Then the lost one is meant.</summary>
    private string NamedIn(Timelines timelines) => timelines.Newest() is null && timelines.Find(HexId.Text(Replaces)) is { } lost ? lost.Cluster : "";

    /// <summary>The reader is not disposed, because the member goes on with its store.</summary>
    private ArchiveReader Open(MemberOptions options, MemberEnvironment environment)
    {
        ArchiveObjects objects = Source ?? environment.OpenArchive(options) ?? throw new IOException("there is no archive to restore from: set --backup-url");
        return new(objects, environment.Files, NamedIn(Timelines.Read(objects, environment.StartCancellation)), environment.Log, environment.StartCancellation);
    }

    private TimelineOrigin Build(MemberOptions options, MemberEnvironment environment, string database)
    {
        ArchiveReader archive = Open(options, environment);
        ArchivedState built = Resolve(archive, database);
        ulong cluster = InitialMap.Of(options.InitialCluster, options.Name, options.InitialClusterToken).ClusterId;
        ulong bump = new RevisionBump(archive.Timelines, built, environment.Clock.GetUtcNow()).Enough;
        return new TimelineOrigin(HexId.Text(cluster), built.Timeline.Cluster, built.Timeline.Root, built.State, bump, environment.Clock.GetUtcNow());
    }

    private ArchivedState Resolve(ArchiveReader archive, string database)
    {
        try
        {
            return new MomentResolver(archive, database, NoProgress.Instance).Build(ArchiveMoment.Target(Moment));
        }
        catch (Exception refused) when (refused is CommandException or ArchiveException)
        {
            // Only tenetutl has --cluster. A point names its cluster too.
            throw new NoSuchStateException(refused is ArchiveException { Clusters: { } clusters } ? $"the archive has several clusters; choose one by a point: {clusters}" : refused.Message, refused);
        }
        catch (CorruptionException damage)
        {
            string advice = LastBefore(damage, archive.Timelines) is { } point
                ? $"To go back to the last state before that object, restore the point {point}"
                : "No state is before that object: restore a snapshot, or another replica of the archive";
            throw new IOException($"{damage.Message}. {advice}", damage);
        }
    }

    /// <summary>The latest state that ends before a damaged object and does not need it. The timeline's origin stands in if it has none.</summary>
    private static PastPoint? LastBefore(CorruptionException damage, Timelines timelines)
    {
        foreach (Timeline timeline in timelines.All)
        {
            if (timeline.Catalog.Bases.Concat(timeline.Catalog.Entries).FirstOrDefault(name => UnreadableObjectException.Blames(damage, name)) is not { } damaged)
                continue;
            if (timeline.Catalog.Without(damaged).Windows().Where(window => window.To.Index < damaged.Last.Index).ToArray() is [.., var last])
                return ArchiveMoment.PointOf(timeline.Cluster, last.To);
            return timeline.Origin is { } origin && timelines.Find(origin.Parent) is not null ? ArchiveMoment.PointOf(origin.Parent, origin.Fork) : null;
        }

        return null;
    }
}

/// <summary>The archive does not have the state that a request names, or several states fit.</summary>
internal sealed class NoSuchStateException(string message, Exception cause) : IOException(message, cause);
