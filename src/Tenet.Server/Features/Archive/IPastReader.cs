using Tenet.Raft;
using Tenet.Server.Apply;

namespace Tenet.Server.Features.Archive;

/// <summary>Takes what a caller wants from one attempt to restore a past state.</summary>
internal interface IPastReader
{
    /// <summary>Called before each entry is applied. The entry's object is not verified yet.</summary>
    void Applying(MemberData state, Entry entry)
    {
    }

    /// <summary>Called with the state that was asked for.</summary>
    void Finish(MemberData state);
}
