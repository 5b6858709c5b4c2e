using Tenet.Protocol.Etcdserverpb;
using Tenet.Server.Messages;
using Tenet.State.Mvcc;

namespace Tenet.Server.Requests;

/// <summary>Fills response headers (docs/spec/api.md, 2.1): cluster, member, term, and the current revision unless the operation set one.</summary>
internal sealed class ResponseHeaders(LocalMember member, EngineState state, MvccStore store)
{
    /// <summary>A new header with all four fields.</summary>
    public ResponseHeader New() => Fill(null);

    /// <summary>A new header without a revision, as the Cluster service has it.</summary>
    public ResponseHeader WithoutRevision() => new() { ClusterId = member.ClusterId, MemberId = member.MemberId, RaftTerm = state.Term };

    /// <summary>Completes a header; a revision that is already there stays.</summary>
    public ResponseHeader Fill(ResponseHeader? header)
    {
        header ??= new ResponseHeader();
        header.ClusterId = member.ClusterId;
        header.MemberId = member.MemberId;
        header.RaftTerm = state.Term;
        if (header.Revision == 0)
            header.Revision = store.CurrentRevision;
        return header;
    }
}
