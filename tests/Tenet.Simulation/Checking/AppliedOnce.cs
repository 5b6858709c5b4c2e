using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.State.Apply;

namespace Tenet.Simulation.Checking;

/// <summary>
/// No request, and no write ID of one user, is in two committed entries. It also finds a second entry that changes nothing, which no client's history
/// shows. The user is taken from the entry's header, so a wrong one in the note hides nothing.
/// </summary>
internal sealed class AppliedOnce
{
    private readonly Dictionary<ulong, ulong> _requests = [];
    private readonly Dictionary<(string User, UInt128 Id), AppliedWrite> _writes = [];

    /// <summary>The entry at this index has a request's ID; 0 for none.</summary>
    public void AddRequest(ulong id, ulong index)
    {
        if (id != 0 && !_requests.TryAdd(id, index))
            throw Broken($"request {id:x} is in the entries {_requests[id]} and {index}");
    }

    /// <summary>Notes what came of an entry, if it has a write ID.</summary>
    public void AddWrite(in Entry entry, InternalRaftRequest request, AppliedWrite applied)
    {
        if (WriteNote.Read(entry.Data.Span) is not { } note)
            return;
        (string User, UInt128 Id) key = (request.Header.Username, note.Key.Id);
        if (!_writes.TryAdd(key, applied))
            throw Broken($"write {key.Id:x} of '{key.User}' is in the entries {_writes[key].Index} and {entry.Index}");
    }

    /// <summary>Null if no entry has the write so far.</summary>
    public AppliedWrite? Find(WriteRecord write) => _writes.TryGetValue((write.User, write.Id), out AppliedWrite applied) ? applied : null;

    /// <summary>The number of write IDs in the entries after an index.</summary>
    public int WritesAfter(ulong index) => _writes.Values.Count(applied => applied.Index > index);

    private static CheckFailedException Broken(string message) => new(new Violation(CheckerNames.AppliedOnce, message));
}

/// <summary>What the model has made of an entry.</summary>
/// <param name="Index">The entry.</param>
/// <param name="RequestId">The ID that its member has given it.</param>
/// <param name="Revision">The revision after it.</param>
/// <param name="IsRefused">True if it was refused when it was applied.</param>
internal readonly record struct AppliedWrite(ulong Index, ulong RequestId, long Revision, bool IsRefused);
