using Google.Protobuf;
using Tenet.Client.Calls;
using Tenet.Protocol.Authpb;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.V3electionpb;
using Tenet.Protocol.V3lockpb;

namespace Tenet.Client.Prefixes;

/// <summary>Adds a prefix to the keys in all messages that have some, and removes it from those in responses.</summary>
internal sealed class PrefixedMessages(string prefix)
{
    private static readonly ByteString s_first = ByteString.CopyFrom(0);

    private readonly KeyPrefix _keys = new(prefix);

    /// <summary>Changes nothing.</summary>
    public static PrefixedMessages None { get; } = new("");

    public string Prefix => prefix;

    public bool IsEmpty => _keys.IsEmpty;

    /// <summary>Returns a changed copy, because the caller may send the request again.</summary>
    /// <exception cref="CallException">A key is empty, which would mean the prefix itself. Members refuse such a key too.</exception>
    public T Add<T>(T request)
        where T : class
    {
        if (IsEmpty || request is not IDeepCloneable<T> original)
            return request;
        T copy = original.Clone();
        try
        {
            AddTo(copy);
        }
        catch (RefusalException refusal)
        {
            throw new CallException(refusal.Error.Code, refusal.Error.Message) { NeverSent = true };
        }

        return copy;
    }

    /// <summary>Changes a response.</summary>
    public void Strip(object response)
    {
        if (IsEmpty)
            return;
        switch (response)
        {
            case RangeResponse range:
                _keys.Strip(range);
                break;
            case RangeStreamResponse { RangeResponse: { } piece }:
                _keys.Strip(piece);
                break;
            case PutResponse put:
                _keys.Strip(put);
                break;
            case DeleteRangeResponse delete:
                _keys.Strip(delete);
                break;
            case TxnResponse txn:
                _keys.Strip(txn);
                break;
            case WatchResponse watch:
                _keys.Strip(watch);
                break;
            case LeaseTimeToLiveResponse lease:
                _keys.Strip(lease);
                break;
            case LockResponse held:
                held.Key = _keys.Strip(held.Key);
                break;
            case CampaignResponse { Leader: { } won }:
                (won.Name, won.Key) = (_keys.Strip(won.Name), _keys.Strip(won.Key));
                break;
            case LeaderResponse { Kv: { } leader }:
                leader.Key = _keys.Strip(leader.Key);
                break;
            case AuthRoleGetResponse role:
                Strip(role);
                break;
        }
    }

    private void AddTo(object request)
    {
        switch (request)
        {
            case RangeRequest range:
                _keys.Add(range);
                break;
            case PutRequest put:
                _keys.Add(put);
                break;
            case DeleteRangeRequest delete:
                _keys.Add(delete);
                break;
            case TxnRequest txn:
                _keys.Add(txn);
                break;
            case WatchRequest { CreateRequest: { } watch }:
                // To a watch, an empty key means the first possible one.
                (watch.Key, watch.RangeEnd) = (_keys.Add(watch.Key.IsEmpty ? s_first : watch.Key), _keys.AddToEnd(watch.RangeEnd));
                break;
            case LockRequest wanted:
                wanted.Name = _keys.Add(wanted.Name);
                break;
            case UnlockRequest held:
                held.Key = _keys.Add(held.Key);
                break;
            case CampaignRequest candidate:
                candidate.Name = _keys.Add(candidate.Name);
                break;
            case LeaderRequest election:
                election.Name = _keys.Add(election.Name);
                break;
            case ProclaimRequest { Leader: { } leader }:
                AddTo(leader);
                break;
            case ResignRequest { Leader: { } leader }:
                AddTo(leader);
                break;
            case LeaderKey leader:
                (leader.Name, leader.Key) = (_keys.Add(leader.Name), _keys.Add(leader.Key));
                break;
            case AuthRoleGrantPermissionRequest { Perm: { } granted }:
                (granted.Key, granted.RangeEnd) = (_keys.Add(granted.Key), _keys.AddToEnd(granted.RangeEnd));
                break;
            case AuthRoleRevokePermissionRequest revoked:
                (revoked.Key, revoked.RangeEnd) = (_keys.Add(revoked.Key), _keys.AddToEnd(revoked.RangeEnd));
                break;
        }
    }

    /// <summary>Leaves out permissions for keys outside of the prefix.</summary>
    private void Strip(AuthRoleGetResponse role)
    {
        Permission[] inside = [.. role.Perm.Where(permission => _keys.Holds(permission.Key))];
        foreach (Permission permission in inside)
            (permission.Key, permission.RangeEnd) = (_keys.Strip(permission.Key), _keys.StripEnd(permission.RangeEnd));
        role.Perm.Clear();
        role.Perm.Add(inside);
    }
}
