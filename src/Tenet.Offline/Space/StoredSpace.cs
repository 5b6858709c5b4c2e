using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Space;
using Tenet.Protocol.Tenetpb;
using Tenet.State.Alarms;
using Tenet.State.Backends;
using Tenet.State.Mvcc;

namespace Tenet.Offline.Space;

/// <summary>Counts the keys of a database that no member uses, as a member would. The quota is not in the file.</summary>
internal static class StoredSpace
{
    public static SpaceResponse Count(Backend backend, MvccStore store, SpaceRequest request)
    {
        SpaceQuery query = SpaceQuery.Of(request);
        using SpaceScan scan = new(store, query);
        // No compaction runs here, so nothing can cut it off.
        _ = scan.Run([SpaceScan.IntervalOf(query)]).Finish();
        SpaceResponse space = scan.Finish();
        (space.DatabaseBytes, space.DatabaseBytesInUse) = (backend.Size, backend.Size - backend.CountFreeBytes());
        space.HasNoSpaceAlarm = new AlarmStore(backend).IsRaised(AlarmType.Nospace);
        return space;
    }
}
