using Google.Protobuf;
using Tenet.Foundation.Binary;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Text;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Server.Errors;
using Tenet.Server.Messages;
using Tenet.State.Apply;
using Tenet.State.Auth;
using Tenet.State.Auth.Passwords;
using Tenet.State.Mvcc;

namespace Tenet.Server.Requests;

/// <summary>The checks of a request before it is proposed.</summary>
/// <remarks>
/// <para>
/// Once a write is in the log, every member must apply it in the same way, members of etcd too. So whatever depends on one member's load, memory or
/// disk can refuse it only before: on the member that the client has called. Such a refusal always means that nothing was written.
/// </para>
/// <para>
/// The transport has charged the request to its caller's memory budget, and the gate has checked the call itself: is there a leader, is this member a
/// learner. The service runs step 1, and <see cref="MemberRequests.SubmitAsync"/> the rest. The order is etcd's, because a request that fails several
/// checks gets the first error:
/// </para>
/// <list type="number">
/// <item><b>Quota and arguments:</b> the methods named <c>Check</c> and <c>CheckAsync</c>. With upkeep the quota moves to step 5, where a write can wait.</item>
/// <item><b>Load:</b> <see cref="CheckLoad"/> refuses while applying lags. That bounds the entries in memory.</item>
/// <item><b>Token and permissions:</b> <see cref="Authorization.AdmitAsync"/>. They are checked again when the entry is applied, because they may
/// change meanwhile. They come before the next steps, whose refusals tell something about stored keys.</item>
/// <item><b>Work:</b> <see cref="TxnWork"/> refuses a transaction that would keep the apply loop for long.</item>
/// <item><b>Space:</b> <see cref="SpaceRule"/> compares the write's cost with what is left of quota, memory and disk. New data stops first. Deletions
/// go on into a reserve, and what only frees is never refused: so there is always a way out. Far from all limits this is a few comparisons. Near one,
/// <see cref="SpaceAdmission"/> reserves the cost until the write is applied, so that writes under way cannot overrun the limit together. A write that
/// does not fit waits while space is being freed, and is refused otherwise.</item>
/// <item><b>A feature's own limit:</b> <see cref="IWriteGuard"/>.</item>
/// <item><b>Size:</b> <see cref="Encode"/>.</item>
/// </list>
/// <para>
/// After that, <see cref="Proposals"/> refuses only if the member stops or its queue is full. Any later timeout leaves the outcome open. The member's
/// own entries, such as lease expiries and alarms, skip steps 1 to 6. Membership changes have <see cref="ReconfigurationChecks"/>.
/// </para>
/// </remarks>
internal sealed class Admission(LocalMember member, Quota quota, Proposals proposals)
{
    /// <summary>Entries that may be committed and not yet applied before new requests are refused.</summary>
    public const ulong ApplyLagMax = 5_000;

    /// <summary>A request up to this size is taken even while the log is crowded.</summary>
    public const int SmallEntryBytes = 4 * 1024;

    /// <summary>Checks the quota and the arguments of a put.</summary>
    public ValueTask<EtcdError?> CheckAsync(PutRequest request) => CheckAsync(KvValidation.QuotaCost(request), request);

    /// <summary>Checks the quota and the arguments of a transaction.</summary>
    public ValueTask<EtcdError?> CheckAsync(TxnRequest request) => CheckAsync(KvValidation.QuotaCost(request), request);

    /// <summary>Checks the quota for a new lease.</summary>
    public ValueTask<EtcdError?> CheckAsync(LeaseGrantRequest request) => CheckAsync(Quota.LeaseCost, request);

    /// <summary>Refuses changes on a read-only member. Logins and queries of users and alarms pass: they go through the log, but change nothing.</summary>
    public static EtcdError? CheckReadOnly(MemberOptions options, InternalRaftRequest? request) =>
        options.ReadOnly && request is not ({ Authenticate: not null } or { AuthStatus: not null } or { AuthUserGet: not null } or { AuthUserList: not null }
            or { AuthRoleGet: not null } or { AuthRoleList: not null } or { Alarm.Action: AlarmRequest.Types.AlarmAction.Get }) ? MemberErrors.ReadOnly : null;

    public static EtcdError? Check(RangeRequest request) => KvValidation.Check(request);

    public static EtcdError? CheckStream(RangeRequest request) => KvValidation.CheckStream(request);

    public static EtcdError? Check(DeleteRangeRequest request) => KvValidation.Check(request);

    public static EtcdError? Check(AuthUserAddRequest request) => AuthStore.CheckLength(request);

    public static EtcdError? Check(AuthRoleAddRequest request) => AuthStore.CheckLength(request);

    /// <summary>bcrypt reads no more than 72 bytes of a password.</summary>
    public static EtcdError? CheckPassword(ReadOnlySpan<byte> password) => password.Length > Bcrypt.PasswordLengthMax ? MemberErrors.PasswordTooLong : null;

    /// <summary>
    /// Validates a member's peer URLs and sorts them in the order from which its id is computed. URLs that etcd cannot parse would stop every etcd
    /// member that applies them, now and at each restart.
    /// </summary>
    public static Outcome<string[]> CheckPeerUrls(IReadOnlyCollection<string> texts)
    {
        if (texts.Count == 0)
            return EtcdErrors.MemberBadUrls;
        try
        {
            return texts.Select(static text => EtcdUrl.Parse(text).Printed).Order(StringComparer.Ordinal).ToArray();
        }
        catch (FormatException)
        {
            return EtcdErrors.MemberBadUrls;
        }
    }

    /// <summary>An action that etcd does not know would be replicated, and stop every member that applies it.</summary>
    public static EtcdError? Check(AlarmRequest request) =>
        !Enum.IsDefined(request.Action) ? MemberErrors.UnknownAlarmAction
        : Leaves.IsRequest(request) ? MemberErrors.ReservedAlarmType
        : null;

    /// <summary>
    /// Refuses while the member is too far behind with applying. With priority requests on, revocations may go on for longer: they free
    /// memory.
    /// </summary>
    public static EtcdError? CheckLoad(MemberOptions options, EngineState state, InternalRaftRequest request)
    {
        ulong lagMax = options.PriorityRequests && request.LeaseRevoke is not null ? 2 * ApplyLagMax : ApplyLagMax;
        bool isBehind = state.CommittedIndex > state.AppliedIndex + lagMax;
        return isBehind || (state.IsLogCrowded && request.CalculateSize() > SmallEntryBytes) ? EtcdErrors.TooManyRequests : null;
    }

    /// <summary>What a crowded log takes of the requests that a follower has forwarded together; null for nothing.</summary>
    public static Proposal? SmallEntriesOf(Proposal proposal) =>
        proposal.Entries.Where(static entry => entry.Data.Length <= SmallEntryBytes).ToArray() is [_, ..] small ? proposal with { Entries = small } : null;

    /// <summary>Serializes a request; empty if it is too large.</summary>
    /// <remarks>The notes of the author and of the write's ID do not count, so the limit is the same as in etcd.</remarks>
    public static ReadOnlyMemory<byte> Encode(InternalRaftRequest request, int bytesMax, EntryAuthor noted, WriteNote? write = null)
    {
        int writeBytes = write is null ? 0 : WriteNote.Size;
        int noteBytes = AuthorNote.SizeOf(noted) + writeBytes;
        Memory<byte> data = ReceivedWrites.TryEncode(request, bytesMax, noteBytes);
        if (data.IsEmpty)
            data = request.Put is { } put ? PutEntry.Encode(put, request.Header, bytesMax, noteBytes) : EncodeAny(request, bytesMax, noteBytes);
        if (data.IsEmpty)
            return data;
        AuthorNote.Write(data.Span[^noteBytes..^writeBytes], noted);
        write?.Write(data.Span[^writeBytes..]);
        return data;
    }

    /// <summary>Raises this member's NOSPACE alarm, which makes every member refuse (docs/spec/api.md, 2.6).</summary>
    public async Task RaiseNoSpaceAsync()
    {
        member.Log.Warn(
            "message exceeded backend quota; raising alarm",
            new LogField("quota-size-bytes", quota.Bytes),
            new LogField("quota-size", ByteCounts.Format(quota.Bytes)));
        AlarmRequest alarm = new() { Action = AlarmRequest.Types.AlarmAction.Activate, MemberID = member.MemberId, Alarm = AlarmType.Nospace };
        ApplyOutcome result = await proposals.SubmitAsync(new InternalRaftRequest { Alarm = alarm });
        if (result.Error is { } error)
            member.Log.Warn("failed to raise alarm", new LogField("error", error.Message));
    }

    private static byte[]? EncodeAny(InternalRaftRequest request, int bytesMax, int noteBytes)
    {
        int size = request.CalculateSize();
        if (size > bytesMax)
            return null;
        byte[] data = LargeArrays.AllocateDirty(size + noteBytes);
        request.WriteTo(data.AsSpan(0, size));
        return data;
    }

    /// <summary>etcd reports a full quota before anything else. With upkeep a write may wait instead, and only a valid one should.</summary>
    private ValueTask<EtcdError?> CheckAsync(long cost, IMessage request) => member.Options.Upkeep || quota.Allows(cost) ? new(CheckArguments(request)) : RefuseForQuotaAsync();

    private EtcdError? CheckArguments(IMessage request) => request switch
    {
        PutRequest put => KvValidation.Check(put),
        TxnRequest txn => KvValidation.Check(txn, member.Options.MaxTransactionOperations),
        _ => null,
    };

    private async ValueTask<EtcdError?> RefuseForQuotaAsync()
    {
        await RaiseNoSpaceAsync();
        return EtcdErrors.NoSpace;
    }
}
