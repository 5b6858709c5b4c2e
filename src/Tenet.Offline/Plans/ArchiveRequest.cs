using Tenet.Archive;
using Tenet.CommandLine;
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

    /// <summary>Makes only the database of the archive's latest state, beside the restored data. If that is ambiguous, it takes the end of the restored timeline.</summary>
    /// <returns>Its path.</returns>
    /// <exception cref="IOException">That state cannot be restored.</exception>
    public string BuildLatest(MemberOptions options, MemberEnvironment environment)
    {
        string database = Path.Combine(Path.GetFullPath(options.DataDirectory), SnapshotRestore.SourceDatabase);
        string origin = Path.Combine(options.MemberDirectory, TimelineOrigin.FileName);
        ArchiveRequest named = this with { Replaces = Convert.ToUInt64(TimelineOrigin.Parse(WholeFile.ReadOrEmpty(environment.Files, origin), origin).Parent, 16) };
        new MomentResolver(named.Open(options, environment with { Log = NoLog.Instance }), database, NoProgress.Instance).Build(ArchiveMoment.Target(""));
        return database;
    }

    public override async Task BuildAsync(MemberOptions options, MemberEnvironment environment)
    {
        DurableDirectory.Create(environment.Files, options.DataDirectory);
        string database = Path.Combine(Path.GetFullPath(options.DataDirectory), SnapshotRestore.SourceDatabase);
        TimelineOrigin origin;
        try
        {
            origin = Build(options, environment, database);
        }
        catch (Exception refused) when (refused is CommandException or ArchiveException)
        {
            // Only tenetutl has that flag. A point names its cluster too.
            throw new IOException(refused.Message.Replace("choose one with --cluster", "choose one by a point", StringComparison.Ordinal), refused);
        }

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
        ArchivedState built = new MomentResolver(archive, database, NoProgress.Instance).Build(ArchiveMoment.Target(Moment));
        ulong cluster = InitialMap.Of(options.InitialCluster, options.Name, options.InitialClusterToken).ClusterId;
        ulong bump = new RevisionBump(archive.Timelines, built).Enough;
        return new TimelineOrigin(HexId.Text(cluster), built.Timeline.Cluster, built.Timeline.Root, built.State, bump, environment.Clock.GetUtcNow());
    }
}
