using Tenet.Archive;
using Tenet.Offline.Snapshots;
using Tenet.Protocol.Tenetpb;
using Tenet.Server;
using Tenet.Server.Plans;
using Tenet.State.Backends;
using Tenet.State.Members;

namespace Tenet.Offline.Plans;

/// <summary>A request to make a cluster that has the data of another, and is no successor of it.</summary>
/// <param name="Source">Gives the data.</param>
internal sealed record CopyRequest(RestoreRequest Source) : RestoreRequest(Replaces: 0)
{
    public override bool IsFromArchive => false;

    /// <summary>Replaces the original's record. The file is written anew, because its free pages have the sealed secrets too.</summary>
    public static void Store(ClusterRecord record, string database, MemberEnvironment environment)
    {
        using (Backend backend = Backend.Open(environment.Files, database, new BackendOptions()))
        {
            new ClusterRecordStore(backend).TryApply(ClusterRecordStore.RequestFor(new RecordChange { BasedOn = ulong.MaxValue, Record = record }));
            backend.CommitNow();
        }

        new RestoreCleanup(environment.Files, environment.Log).Run(database, isMarkedCompacted: true);
    }

    public override async Task BuildAsync(MemberOptions options, MemberEnvironment environment)
    {
        await Source.BuildAsync(options, environment);
        WholeFile.Delete(environment.Files, Path.Combine(options.MemberDirectory, TimelineOrigin.FileName));
    }
}
