using Tenet.Offline.Snapshots;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Server.Apply;
using Tenet.State.Auth;
using Tenet.State.Mvcc;

namespace Tenet.Offline.Salvage;

/// <summary>
/// Applies a log to a state that has doubts. An entry that depends on something doubtful may have had another result, so all that it can write
/// becomes doubtful. Any other entry makes what it writes certain.
/// </summary>
internal sealed class DoubtfulReplay(MemberData data, Doubts doubts)
{
    /// <summary>The last index that was applied.</summary>
    public ulong Run(MemberLog log)
    {
        bool isCommitted = true;
        foreach (Entry entry in log.Entries.Where(entry => data.Applier.IsNew(entry.Index)))
        {
            isCommitted &= log.IsCommitted(entry, data.Members.Current);
            InternalRaftRequest request = EntryReplay.RequestOf(data, entry) ?? new();
            KeyAccess access = new(request);
            doubts.OfUsers |= ChangesUsers(request) && (doubts.LacksUsers || !isCommitted);
            if (isCommitted)
                Apply(entry, request, access);
            else
                Doubt(access);
            if (data.Backend.WantsCommit)
                data.Backend.CommitNow();
        }

        return data.Backend.ConsistentIndex;
    }

    private static bool ChangesUsers(InternalRaftRequest request) => Access.IsForRoot(request) && request is { AuthUserList: null, AuthRoleList: null };

    private void Apply(in Entry entry, InternalRaftRequest request, KeyAccess access)
    {
        if (!IsCertain(request, access))
        {
            Doubt(access);
            EntryReplay.Apply(data, entry);
            return;
        }

        (RequestOp Write, bool WasKnown)[] writes = [.. Chosen(request, access).Select(write => (write, IsKnown(KeySpan.Of(write))))];
        if (EntryReplay.Apply(data, entry) is not null)
        {
            if (doubts.LacksLeases || doubts.LacksUsers)
                Doubt(access);
            return;
        }

        doubts.IsRevisionOff |= access.Revoked != 0 && doubts.OfAnyKey;
        foreach ((RequestOp write, bool wasKnown) in writes)
            Settle(write, wasKnown);
    }

    private bool IsCertain(InternalRaftRequest request, KeyAccess access)
    {
        if (doubts.OfUsers || (access.NamesRevision && doubts.IsRevisionOff) || access.Leases.Any(doubts.Leases.Contains))
            return false;

        // The right to use a lease depends on all of its keys.
        AuthView users = data.Auth.Current;
        if (access.Leases.Any() && doubts.OfAnyKey && users.Enabled && !users.HasRole(request.Header?.Username, AuthView.Root))
            return false;
        return access.Conditions.TrueForAll(IsKnown);
    }

    private bool IsKnown(KeySpan span)
    {
        if (doubts.Keys.In(span).Any() || doubts.Inexact.In(span).Any())
            return false;
        return !doubts.HasUnnamed || (span.End.IsEmpty && span.In(data.Store).Any());
    }

    private List<RequestOp> Chosen(InternalRaftRequest request, KeyAccess access)
    {
        if (request.Txn is null)
            return access.Writes;
        using TxnExecution execution = new(data.Executor, data.Store, request.Txn, view: null);
        execution.Decide().Finish();
        return execution.ChosenOperations().FindAll(KeyAccess.IsWrite);
    }

    private void Settle(RequestOp write, bool wasKnown)
    {
        KeySpan span = KeySpan.Of(write);
        doubts.Keys.ExceptWith([.. doubts.Keys.In(span)]);
        if (write.RequestPut is null)
            doubts.IsRevisionOff |= !wasKnown;
        else if (!wasKnown || doubts.IsRevisionOff)
            doubts.Inexact.Add(span.Key.ToByteArray());
    }

    private void Doubt(KeyAccess access)
    {
        doubts.Keys.UnionWith(access.Targets(data.Store, data.Lessor));
        doubts.IsRevisionOff |= access.Writes.Count > 0 || access.Revoked != 0;
        if (access.Revoked != 0)
            doubts.Leases.Add(access.Revoked);
    }
}
