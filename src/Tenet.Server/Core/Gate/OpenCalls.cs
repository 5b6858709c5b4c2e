using Google.Protobuf;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Errors;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.State.Auth;
using Tenet.State.Watch;

namespace Tenet.Server.Gate;

/// <summary>
/// The calls that last: streams, locks and campaigns. After a change of users it ends what has lost its right, and nothing else. That happens before
/// the next entry is applied, so a watcher gets no event that was written after the change. The expiry of a token ends nothing.
/// </summary>
internal sealed class OpenCalls(Authorization access, FeatureHooks hooks)
{
    private readonly Lock _lock = new();
    private readonly LinkedList<Call> _calls = [];

    /// <summary>The text with which a watcher is refused or cancelled, as etcd's clients expect it.</summary>
    public static string CancelReason(EtcdError refusal) => $"rpc error: code = {refusal.Code} desc = {refusal.Message}";

    /// <summary>Cancels the watchers of a stream whose keys the user may not read.</summary>
    /// <returns>Their ranges.</returns>
    public static List<WatchCreateRequest> CancelForbidden(WatchStream stream, AuthView users, string? user)
    {
        AuthIdentity who = IdentityOf(user, users);
        List<WatchCreateRequest> cancelled = [];
        if (users.CheckRoot(who) is null)
            return cancelled;
        stream.Cancel((key, end) =>
        {
            if (users.CheckRead(who, key, end) is not { } refusal)
                return null;
            cancelled.Add(new WatchCreateRequest { Key = ByteString.CopyFrom(key), RangeEnd = ByteString.CopyFrom(end) });
            return CancelReason(refusal);
        });
        return cancelled;
    }

    /// <summary>Watches a call until the result is disposed.</summary>
    public Call Add(Route route, IMessage? request, CallContext context)
    {
        // The transport reuses the context, so the apply thread must not read it.
        Call call = new(this, route, request, context.Account, access.CertifiedUserOf(context));
        lock (_lock)
            _calls.AddLast(call.Node);
        context.Account.KeepsUser = true;
        return call;
    }

    /// <summary>Called on the apply thread when users, roles or the switch of authentication have changed.</summary>
    public void Review(AuthView before, AuthView users)
    {
        if (!users.Enabled)
            return;
        Call[] calls;
        lock (_lock)
            calls = [.. _calls];
        foreach (Call call in calls)
        {
            if (call.Account.User is null && !before.Enabled)
                Admit(call, before, users);
            else if ((call.Account.User ?? call.CertifiedUser) is { } user && !users.HasSameRights(user, before))
                Review(call, before, users, user);
        }
    }

    private static AuthIdentity IdentityOf(string? user, AuthView users) => user is null ? default : new(user, users.Revision);

    private static EtcdError? RefusalOf(Call call, AuthView before, AuthView users, AuthIdentity who) => call switch
    {
        { Account.TokenRevision: { } login } when !users.HasPasswordOf(who.User!, login) => MemberErrors.LoginEnded,
        { Route.Right: Right.Root } => users.CheckRoot(who),
        { Request: RangeRequest range } => users.CheckRead(who, range.Key.Span, range.RangeEnd.Span),

        // These may be reading compacted values from the archive.
        { Request: ArchivedRangeRequest { IsPointOnly: false } or ChangesRequest { IsLiveOnly: false } } when before.CheckRoot(who) is null => users.CheckRoot(who),
        { Request: ArchivedRangeRequest range } => users.CheckRead(who, range.Key.Span, range.RangeEnd.Span),
        { Request: ChangesRequest changes } => ReadableKeys.CheckKept(changes, before, users, who),
        _ => null,
    };

    /// <summary>
    /// Judges a call from before authentication was enabled. It goes on if its certificate has the right to all of it. Otherwise the whole call ends,
    /// because its client may have a password, and resumes with that.
    /// </summary>
    private static void Admit(Call call, AuthView before, AuthView users)
    {
        AuthIdentity who = IdentityOf(call.CertifiedUser, users);
        bool isAllowed = users.FindUser(who.User) is not null && RefusalOf(call, before, users, who) is null;
        (call.Account.Watches as WatchStream)?.Cancel((key, end) =>
        {
            isAllowed &= users.CheckRead(who, key, end) is null;
            return null;
        });
        if (!isAllowed)
            call.Account.Withdraw(MemberErrors.LoginNeeded);
    }

    private void Review(Call call, AuthView before, AuthView users, string user)
    {
        EtcdError? refusal = RefusalOf(call, before, users, IdentityOf(user, users));
        if (refusal is not null)
        {
            call.Account.Withdraw(refusal);
        }
        else if (call.Account.Watches is WatchStream stream)
        {
            foreach (WatchCreateRequest watcher in CancelForbidden(stream, users, user))
                hooks.Calls?.RecordCancelled(call.Route, watcher, call.Account, user);
        }
    }

    private void Remove(Call call)
    {
        // A program that calls the method table itself may use one context for several calls.
        (call.Account.KeepsUser, call.Account.KeptLogin) = (false, null);
        lock (_lock)
            _calls.Remove(call.Node);
    }

    /// <summary>One open call.</summary>
    internal sealed class Call : IDisposable
    {
        private readonly OpenCalls _owner;

        public Call(OpenCalls owner, Route route, IMessage? request, CallAccount account, string? certifiedUser)
        {
            (_owner, Route, Request, Account, CertifiedUser) = (owner, route, request, account, certifiedUser);
            Node = new(this);
        }

        public LinkedListNode<Call> Node { get; }

        public Route Route { get; }

        public IMessage? Request { get; }

        public CallAccount Account { get; }

        /// <summary>The user of a call that began while authentication was off, and was therefore never identified.</summary>
        public string? CertifiedUser { get; }

        public void Dispose() => _owner.Remove(this);
    }
}
