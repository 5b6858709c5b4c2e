using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.State.Apply;

namespace Tenet.Server.Apply;

/// <summary>Reads entries outside the apply loop.</summary>
internal static class EntryRequests
{
    /// <returns>Null if the entry has no request.</returns>
    public static InternalRaftRequest? Of(in Entry entry) =>
        entry.Type == EntryType.Normal ? EntryDecoder.DecodeInPlace(entry.Data, entry.Index) : null;
}
