using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <summary>The filters of a range request: inclusive limits, 0 for none.</summary>
internal readonly record struct RevisionFilter(long MinMod, long MaxMod, long MinCreate, long MaxCreate)
{
    public static RevisionFilter Of(RangeRequest request) => new(request.MinModRevision, request.MaxModRevision, request.MinCreateRevision, request.MaxCreateRevision);

    public bool Accepts(in KeyVersion version) =>
        (MaxMod == 0 || version.Modified.Main <= MaxMod)
        && (MinMod == 0 || version.Modified.Main >= MinMod)
        && (MaxCreate == 0 || version.CreateRevision <= MaxCreate)
        && (MinCreate == 0 || version.CreateRevision >= MinCreate);
}
