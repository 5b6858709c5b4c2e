using Tenet.Archive;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Apply;
using Tenet.State.Mvcc;

namespace Tenet.Server.Features.Archive;

/// <summary>Sends a range of a restored state.</summary>
internal sealed class PastKeyReader(RangeRequest range, Pace pace, Action<ArchivedRangeResponse> send) : IPastReader
{
    private const int ChunkBytes = 256 << 10;

    public void Finish(MemberData state)
    {
        long revision = state.Store.CurrentRevision;
        for (RangeChunks chunks = state.Executor.OpenChunks(range, ChunkBytes); !chunks.IsFinished; pace.Rest())
        {
            using RangeResult chunk = chunks.Next().Response ?? throw new ArchiveException($"the restored database of revision {revision} cannot be read");
            send(new ArchivedRangeResponse { Revision = revision, Kvs = { chunk.ToResponse().Kvs } });
        }
    }
}
