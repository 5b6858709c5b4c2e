using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Tenet.Foundation.Text;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Protocol.V3electionpb;
using Tenet.Protocol.V3lockpb;
using Tenet.State.Mvcc.Index;

namespace Tenet.Server.Features.Audit;

/// <summary>What the audit log says about a request. Each field is named here or in its route, so a value, password or token cannot get into a line.</summary>
internal static class AuditedRequest
{
    /// <summary>True if the request reads a key with one of the prefixes.</summary>
    public static bool Reads(Route route, IMessage? request, IReadOnlyList<byte[]> prefixes) => prefixes.Count > 0 && request switch
    {
        RangeRequest range => Touches(range.Key, range.RangeEnd, prefixes),
        WatchCreateRequest watch => Touches(watch.Key, watch.RangeEnd, prefixes),
        ChangesRequest changes => Touches(changes.Key, changes.RangeEnd, prefixes),
        TxnRequest txn => txn.Compare.Any(compare => Touches(compare.Key, compare.RangeEnd, prefixes))
            || txn.Success.Concat(txn.Failure).Any(operation => Reads(route, (IMessage?)operation.RequestRange ?? operation.RequestTxn, prefixes)),
        _ => route.AuditedPrefixOf(request) is { } prefix && Overlaps(prefix, prefixes),
    };

    /// <summary>Adds the fields of a request, and those of its response that say what has changed.</summary>
    public static void Write(AuditLine line, Route route, IMessage? request, object? response)
    {
        switch (request)
        {
            case TxnRequest txn:
                WriteTransaction(line, txn, response as TxnResponse);
                break;
            case not null:
                WriteKeys(line, request, response);
                WriteUsers(line, request);
                WriteCluster(line, request, response);
                if (route.AuditedPrefixOf(request) is { } prefix)
                    WriteRange(line, prefix, ByteString.Empty);
                if (route.AuditedDetailOf(request) is { } detail)
                    line.Text("detail"u8, detail);
                break;
        }
    }

    private static bool Touches(ByteString key, ByteString rangeEnd, IReadOnlyList<byte[]> prefixes)
    {
        KeyRange range = KeyRange.Of(key.Span, rangeEnd.Span);
        for (int i = 0; i < prefixes.Count; i++)
        {
            // A range that begins before the prefix reaches it only by containing its first key, which is the prefix itself.
            if (key.Span.StartsWith(prefixes[i]) || range.Contains(prefixes[i]))
                return true;
        }

        return false;
    }

    private static bool Overlaps(ByteString prefix, IReadOnlyList<byte[]> prefixes) => prefixes.Any(other => prefix.Span.StartsWith(other) || other.AsSpan().StartsWith(prefix.Span));

    private static void WriteKeys(AuditLine line, IMessage request, object? response)
    {
        switch (request)
        {
            case PutRequest put:
                WriteRange(line, put.Key, ByteString.Empty);
                WriteLease(line, put.Lease);
                WritePrevious(line, put.PrevKv);
                break;
            case DeleteRangeRequest deletion:
                WriteRange(line, deletion.Key, deletion.RangeEnd);
                WritePrevious(line, deletion.PrevKv);
                if (response is DeleteRangeResponse done)
                    line.Json.WriteNumber("deleted"u8, done.Deleted);
                break;
            case RangeRequest range:
                WriteRange(line, range.Key, range.RangeEnd, range.Revision);
                break;
            case Compare compare:
                WriteRange(line, compare.Key, compare.RangeEnd);
                break;
            case WatchCreateRequest watch:
                WriteRange(line, watch.Key, watch.RangeEnd, watch.StartRevision);
                break;
            case ArchivedRangeRequest archived:
                WriteRange(line, archived.Key, archived.RangeEnd, archived.Revision);
                WriteMoment(line.Json, archived.Moment);
                break;
            case ChangesRequest changes:
                WriteRange(line, changes.Key, changes.RangeEnd, changes.AfterRevision);
                break;
            case LeaseGrantRequest grant:
                WriteLease(line, grant.ID);
                line.Json.WriteNumber("ttl"u8, grant.TTL);
                break;
            case LeaseRevokeRequest revoke:
                WriteLease(line, revoke.ID);
                break;
            default:
                if (KeyOf(request, response) is { } key)
                    WriteRange(line, key, ByteString.Empty);
                break;
        }
    }

    /// <summary>The key of a lock or an election, or its name as long as there is no key.</summary>
    private static ByteString? KeyOf(IMessage request, object? response) => request switch
    {
        LockRequest locking => (response as LockResponse)?.Key ?? locking.Name,
        UnlockRequest unlock => unlock.Key,
        CampaignRequest campaign => (response as CampaignResponse)?.Leader.Key ?? campaign.Name,
        ProclaimRequest proclaim => proclaim.Leader?.Key,
        ResignRequest resign => resign.Leader?.Key,
        _ => null,
    };

    private static void WriteUsers(AuditLine line, IMessage request)
    {
        (string? user, string? role) = request switch
        {
            AuthUserAddRequest add => (add.Name, null),
            AuthUserGetRequest get => (get.Name, null),
            AuthUserDeleteRequest delete => (delete.Name, null),
            AuthUserChangePasswordRequest change => (change.Name, null),
            AuthUserGrantRoleRequest grant => (grant.User, grant.Role),
            AuthUserRevokeRoleRequest revoke => (revoke.Name, revoke.Role),
            AuthRoleAddRequest add => (null, add.Name),
            AuthRoleGetRequest get => (null, get.Role),
            AuthRoleDeleteRequest delete => (null, delete.Role),
            AuthRoleGrantPermissionRequest grant => (null, grant.Name),
            AuthRoleRevokePermissionRequest revoke => (null, revoke.Role),
            _ => ((string?)null, (string?)null),
        };
        if (user is not null)
            line.Text("target_user"u8, user);
        if (role is not null)
            line.Text("role"u8, role);
        if (request is AuthRoleRevokePermissionRequest revoked)
            WriteRange(line, revoked.Key, revoked.RangeEnd);
        if (request is AuthRoleGrantPermissionRequest { Perm: { } permission })
        {
            WriteRange(line, permission.Key, permission.RangeEnd);
            line.Json.WriteString("permission"u8, permission.PermType.ToString().ToLowerInvariant());
        }
    }

    private static void WriteCluster(AuditLine line, IMessage request, object? response)
    {
        (ulong? id, string? detail) = request switch
        {
            MemberAddRequest add => ((response as MemberAddResponse)?.Member.ID, string.Join(',', add.PeerURLs) + (add.IsLearner ? " learner" : "")),
            MemberUpdateRequest update => (update.ID, string.Join(',', update.PeerURLs)),
            MemberRemoveRequest remove => (remove.ID, null),
            MemberPromoteRequest promote => (promote.ID, null),
            MoveLeaderRequest move => (move.TargetID, null),
            AlarmRequest alarm => (alarm.MemberID, $"{alarm.Action} {alarm.Alarm}".ToLowerInvariant()),
            DowngradeRequest downgrade => (null, $"{downgrade.Action} {downgrade.Version}".ToLowerInvariant()),
            _ => ((ulong?)null, (string?)null),
        };
        if (id is { } target)
            line.Json.WriteString("target_member"u8, HexId.Text(target));
        if (detail is not null)
            line.Text("detail"u8, detail);
        if (request is CompactionRequest compaction)
            line.Json.WriteNumber("at_revision"u8, compaction.Revision);
    }

    private static void WriteTransaction(AuditLine line, TxnRequest request, TxnResponse? response)
    {
        if (response is not null)
            line.Json.WriteBoolean("succeeded"u8, response.Succeeded);
        line.Json.WriteStartArray("ops"u8);
        int omitted = WriteOperations(line, request, response);
        line.Json.WriteEndArray();
        if (omitted > 0)
            line.Json.WriteNumber("omitted"u8, omitted);
    }

    /// <summary>Lists the operations that ran, or both branches if that is not known. The comparisons follow, because their result tells about values.</summary>
    /// <returns>The number of those that did not fit into the line.</returns>
    private static int WriteOperations(AuditLine line, TxnRequest request, TxnResponse? response)
    {
        int omitted = response is null
            ? WriteOperations(line, request.Success, null) + WriteOperations(line, request.Failure, null)
            : WriteOperations(line, response.Succeeded ? request.Success : request.Failure, response.Responses);
        for (int i = 0; i < request.Compare.Count; i++)
            omitted += WriteOperation(line, "compare"u8, request.Compare[i], null);
        return omitted;
    }

    private static int WriteOperations(AuditLine line, RepeatedField<RequestOp> operations, RepeatedField<ResponseOp>? responses)
    {
        int omitted = 0;
        for (int i = 0; i < operations.Count; i++)
        {
            ResponseOp? response = responses?.Count > i ? responses[i] : null;
            omitted += operations[i] switch
            {
                { RequestPut: { } put } => WriteOperation(line, "put"u8, put, null),
                { RequestDeleteRange: { } deletion } => WriteOperation(line, "delete"u8, deletion, response?.ResponseDeleteRange),
                { RequestRange: { } range } => WriteOperation(line, "range"u8, range, null),
                { RequestTxn: { } nested } => WriteOperations(line, nested, response?.ResponseTxn),
                _ => 0,
            };
        }

        return omitted;
    }

    /// <returns>1 if the line is full, else 0.</returns>
    private static int WriteOperation(AuditLine line, ReadOnlySpan<byte> name, IMessage operation, object? response)
    {
        if (line.IsFull)
            return 1;
        line.Json.WriteStartObject();
        line.Json.WriteString("op"u8, name);
        WriteKeys(line, operation, response);
        line.Json.WriteEndObject();
        return 0;
    }

    private static void WriteRange(AuditLine line, ByteString key, ByteString rangeEnd, long revision = 0)
    {
        line.Text("key"u8, key.Span);
        if (!rangeEnd.IsEmpty)
            line.Text("range_end"u8, rangeEnd.Span);
        if (revision > 0)
            line.Json.WriteNumber("at_revision"u8, revision);
    }

    /// <summary>Such a write reads the old values too.</summary>
    private static void WritePrevious(AuditLine line, bool asksForPrevious)
    {
        if (asksForPrevious)
            line.Json.WriteBoolean("prev_kv"u8, true);
    }

    /// <summary>In hexadecimal, as <c>tenetctl</c> shows it. A number of 64 bits would lose digits in many readers of JSON.</summary>
    private static void WriteLease(AuditLine line, long lease)
    {
        if (lease != 0)
            line.Json.WriteString("lease"u8, lease.ToString("x16", System.Globalization.CultureInfo.InvariantCulture));
    }

    private static void WriteMoment(Utf8JsonWriter json, Moment? moment)
    {
        if (moment is { WhenCase: Moment.WhenOneofCase.UnixNanos })
            json.WriteString("at_time"u8, DateTime.UnixEpoch.AddTicks(moment.UnixNanos / TimeSpan.NanosecondsPerTick));
        else if (moment is { WhenCase: Moment.WhenOneofCase.AgoNanos })
            json.WriteNumber("seconds_ago"u8, moment.AgoNanos / 1e9);
    }
}
