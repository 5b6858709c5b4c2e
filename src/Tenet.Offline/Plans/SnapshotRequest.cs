using Tenet.Offline.Output;
using Tenet.Offline.Snapshots;
using Tenet.Server;
using Tenet.Server.Plans;

namespace Tenet.Offline.Plans;

/// <summary>A request to make a cluster from a snapshot of etcd or Tenet.</summary>
/// <param name="File">The snapshot.</param>
/// <param name="RevisionBump">Null lets the restore choose.</param>
/// <param name="Replaces">The lost cluster; 0 if none is named.</param>
internal sealed record SnapshotRequest(string File, ulong? RevisionBump, ulong Replaces) : RestoreRequest(Replaces)
{
    public override bool IsFromArchive => false;

    public override Task BuildAsync(MemberOptions options, MemberEnvironment environment) =>
        RunAsync(For(options, environment, File) with { RevisionBump = RevisionBump }, environment);

    public static RestoreOptions For(MemberOptions options, MemberEnvironment environment, string snapshot) => new()
    {
        Snapshot = snapshot,
        Name = options.Name,
        DataDirectory = options.DataDirectory,
        InitialCluster = Server.Startup.InitialMap.Text(options.InitialCluster),
        InitialClusterToken = options.InitialClusterToken,
        AdvertisePeerUrls = string.Join(',', options.AdvertisePeerUrls),
        Clock = environment.Clock,
        SegmentBytes = environment.WalSegmentBytes,
    };

    public static async Task RunAsync(RestoreOptions options, MemberEnvironment environment)
    {
        try
        {
            await new SnapshotRestore(environment.Files, environment.Log, NoProgress.Instance).RunAsync(options);
        }
        catch (Exception failure) when (Commands.OfflineCommands.IsOfFiles(failure))
        {
            throw new IOException((failure as OfflineException)?.Explanation ?? failure.Message, failure);
        }
    }
}
