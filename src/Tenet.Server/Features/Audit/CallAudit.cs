using Google.Protobuf;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Raft;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.State.Auth;
using Tenet.State.Members;
using Tenet.State.Mvcc;

namespace Tenet.Server.Features.Audit;

/// <summary>Decides which calls get a line in the audit log, and writes who called, from where, and the outcome (docs/operations/audit.md).</summary>
internal sealed class CallAudit(AuditLog log, Authorization access, MvccStore store) : ICallRecorder
{
    private const string Denied = AuditLog.Denied;

    /// <summary>By text, because locks and elections lose the code of an error.</summary>
    private static readonly string[] Denials =
    [
        EtcdErrors.PermissionDenied.Message, EtcdErrors.UserNameIsEmpty.Message, EtcdErrors.InvalidAuthToken.Message, EtcdErrors.AuthOldRevision.Message,
        EtcdErrors.AuthFailed.Message, EtcdErrors.NoPasswordUser.Message,
    ];

    /// <summary>True while calls are refused because they cannot be recorded.</summary>
    public bool Refuses => log.IsBlocked;

    /// <summary>True if the call gets a line whatever its outcome.</summary>
    public bool Wants(Route route, IMessage? request) => ClassOf(route, request) switch
    {
        AuditClass.None => false,
        AuditClass.Read => AuditedRequest.Reads(route, request, log.Options.ReadPrefixes),
        _ => true,
    };

    /// <summary>Completes when the line that announces the call has been written.</summary>
    /// <exception cref="RefusalException">It cannot be written.</exception>
    public async ValueTask RecordBeforeAsync(Route route, IMessage? request, CallContext context)
    {
        if (!IsNeverRefused(route, request) && !await log.TryAnnounceAsync(() => LineBefore(route, request, context, AuditLog.Pending)))
            throw LimitErrors.NotAudited.ToException();
    }

    /// <summary>Completes when the answer of an audited call may leave.</summary>
    public async ValueTask RecordAnswerAsync(Route route, IMessage? request, CallContext context, object? response) =>
        await log.WriteAsync(() => LineOf(route, request, context, "ok", response, failure: null));

    /// <summary>Records the failure of a call, if it is audited or was denied. It never waits.</summary>
    public void RecordFailure(Route route, IMessage? request, CallContext context, bool isAudited, EtcdError failure)
    {
        if (!isAudited && !IsDenial(failure, context.Account))
            return;
        string outcome = OutcomeOf(route, request, context.Account, failure);
        log.Write(LineOf(route, request, context, outcome, response: null, failure), isRefusal: outcome == Denied || failure == LimitErrors.NotAudited);
    }

    /// <summary>Records the creation or refusal of a watcher.</summary>
    /// <returns>The refusal; null if the watcher may be created.</returns>
    public async ValueTask<EtcdError?> RecordWatcherAsync(WatchCreateRequest request, CallContext context, EtcdError? refusal)
    {
        if (refusal is not null)
            log.Write(LineBefore(Routes.Watch, request, context, Denied, refusal), isRefusal: true);
        else if (Wants(Routes.Watch, request) && !await log.TryAnnounceAsync(() => LineBefore(Routes.Watch, request, context, "ok")))
            return LimitErrors.NotAudited;
        return refusal;
    }

    /// <summary>Records a watcher that was cancelled because its user has lost the permission.</summary>
    public void RecordCancelled(Route route, WatchCreateRequest watcher, CallAccount account, string user)
    {
        AuditLine line = Begin(route, watcher, account, user, Denied);
        line.Text("error"u8, EtcdErrors.PermissionDenied.Message);
        AuditedRequest.Write(line, route, watcher, response: null);
        log.Write(line.End(), isRefusal: true);
    }

    /// <summary>Records a page that is denied, or a call that the console passes on. The other member sees only this one as its caller.</summary>
    public void RecordPage(string path, ConnectionAccount connection, EtcdError? refusal)
    {
        if (refusal is not null)
            log.Deny(path, connection.Peer, connection.CertificateName, refusal.Message);
        else
            log.Write(log.Begin(path, connection.Peer, connection.CertificateName, user: null, "forwarded").End(), isRefusal: true);
    }

    public void RecordChange(ConfChange change, ClusterMember? before, ClusterMember? after, EtcdError? failure) =>
        log.Record(AuditedAction.Change(change, before, after), failure);

    /// <summary>Without a login no lease could be renewed, and the other two show what is wrong. <c>endpoint health</c> reads the key <c>health</c>.</summary>
    private static bool IsNeverRefused(Route route, IMessage? request) =>
        route.Audit == AuditClass.Login || request is ReportRequest
        || (request is RangeRequest { RangeEnd.IsEmpty: true } range && range.Key.Span.SequenceEqual("health"u8));

    private static AuditClass ClassOf(Route route, IMessage? request) => request switch
    {
        TxnRequest txn when KvValidation.IsReadOnly(txn) => AuditClass.Read,
        ChangesRequest { IsLiveOnly: true } => AuditClass.Read,
        AlarmRequest { Action: AlarmRequest.Types.AlarmAction.Get } or ReportRequest { WithDetails: false } => AuditClass.None,
        _ => route.Audit,
    };

    /// <summary>Only an error that is known to mean "nothing has changed" counts as failed. With no space left, for example, a write is applied and then refused.</summary>
    private string OutcomeOf(Route route, IMessage? request, CallAccount account, EtcdError failure)
    {
        if (IsDenial(failure, account))
            return Denied;
        bool changes = request is not null && ClassOf(route, request) is AuditClass.Write or AuditClass.Admin;
        return changes && (!AuditLog.ChangesNothing(failure) || account.Written is not null) ? AuditLog.Unknown : AuditLog.Failed;
    }

    /// <summary>A caller that is no user any more is told that the name was not found.</summary>
    private bool IsDenial(EtcdError failure, CallAccount account) =>
        Denials.Any(denial => failure.Message.EndsWith(denial, StringComparison.Ordinal))
        || (failure == EtcdErrors.UserNameNotFound && account.User is { } user && access.View.FindUser(user) is null);

    private static long? RevisionOf(IMessage? written) => written switch
    {
        PutResponse put => put.Header.Revision,
        DeleteRangeResponse deletion => deletion.Header.Revision,
        TxnResponse txn => txn.Header.Revision,
        _ => null,
    };

    private long RevisionOf(CallAccount account, EtcdError? failure) =>
        RevisionOf(account.Written) ?? (account.Revision > 0 || failure is not null ? account.Revision : store.CurrentRevision);

    /// <summary>A call may end, or be announced, before its service has asked who the caller is.</summary>
    private string? UserOf(CallContext context) =>
        context.Account.User ?? (access.IsOn && access.TryIdentify(context, out AuthIdentity who) ? who.User : null);

    /// <summary>The line of a call that has not run.</summary>
    private ReadOnlySpan<byte> LineBefore(Route route, IMessage? request, CallContext context, string outcome, EtcdError? refusal = null)
    {
        AuditLine line = Begin(route, request, context.Account, UserOf(context), outcome);
        if (refusal is not null)
            line.Text("error"u8, refusal.Message);
        AuditedRequest.Write(line, route, request, response: null);
        return line.End();
    }

    private ReadOnlySpan<byte> LineOf(Route route, IMessage? request, CallContext context, string outcome, object? response, EtcdError? failure)
    {
        CallAccount account = context.Account;
        AuditLine line = Begin(route, request, account, request is AuthenticateRequest login ? login.Name : UserOf(context), outcome);
        if (failure is not null)
            line.Text("error"u8, failure.Message);
        if (RevisionOf(account, failure) is > 0 and var revision)
            line.Json.WriteNumber("revision"u8, revision);
        if (account.FirstWritten != account.Written && RevisionOf(account.FirstWritten) is { } first)
            line.Json.WriteNumber("first_revision"u8, first);
        AuditedRequest.Write(line, route, request, route.Path == Routes.Txn.Path || route.Path == Routes.DeleteRange.Path ? account.Written : response);
        return line.End();
    }

    private AuditLine Begin(Route route, IMessage? request, CallAccount account, string? user, string outcome)
    {
        AuditLine line = log.Begin(route.Path, account.Connection.Peer, account.Connection.CertificateName, user, outcome);
        line.Json.WriteString("class"u8, ClassOf(route, request) switch
        {
            AuditClass.Login => "login"u8,
            AuditClass.Write => "write"u8,
            AuditClass.Admin => "admin"u8,
            AuditClass.Export => "export"u8,
            _ => "read"u8,
        });
        return line;
    }
}
