using Tenet.Archive;
using Tenet.Foundation.Files;
using Tenet.Offline.Snapshots;
using Tenet.Protocol.Tenetpb;
using Tenet.Server;
using Tenet.State.Backends;
using Tenet.State.Members;

namespace Tenet.Offline.Plans;

/// <summary>The data of a cluster that has the keys of another, and is no successor of it.</summary>
internal static class CopiedData
{
    /// <summary>Drops the origin, and replaces the original's record. The database is written anew, because its free pages have the sealed secrets too.</summary>
    public static void Detach(ClusterRecord record, MemberOptions restored, MemberEnvironment environment)
    {
        DurableName.Delete(environment.Files, Path.Combine(restored.MemberDirectory, TimelineOrigin.FileName));
        using (Backend backend = Backend.Open(environment.Files, restored.BackendPath, new BackendOptions()))
        {
            new ClusterRecordStore(backend).TryApply(ClusterRecordStore.RequestFor(new RecordChange { BasedOn = ulong.MaxValue, Record = record }));
            backend.CommitNow();
        }

        new RestoreCleanup(environment.Files, environment.Log).Run(restored.BackendPath, isMarkedCompacted: true);
    }
}
