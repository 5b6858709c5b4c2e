using Google.Protobuf;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client.Routing;

/// <summary>Asks one endpoint for a linearizable answer. Only a member with a quorum gives one, and a member that lags catches up first.</summary>
internal sealed class ServiceCheck(Credentials credentials, TenetClientOptions options)
{
    /// <summary>A nested transaction goes through the log. This one changes nothing and needs no permission.</summary>
    private static readonly TxnRequest s_emptyWrite = new() { Success = { new RequestOp { RequestTxn = new TxnRequest() } } };

    private readonly CallOptions _login = new() { Timeout = Finite(options.CallTimeout), RequiresLeader = true };

    /// <summary>The time limit for one probe.</summary>
    public TimeSpan Limit { get; } = Finite(options.DialTimeout);

    /// <summary>The time limit for a probe of an open connection.</summary>
    public TimeSpan SilenceLimit { get; } = Finite(options.SilenceLimit ?? options.DialTimeout);

    /// <summary>An endpoint that sends nothing to a probe for this long is probably silent.</summary>
    public TimeSpan Patience => Limit / 4;

    /// <summary>The key to read, with the client's prefix. Watches replace it with one that the user is known to have a permission for.</summary>
    public ByteString Key { get; set; } = Bytes.Of(options.Prefix + "health");

    /// <summary>True if the token has the form TEXT.INDEX, and the client can replace it.</summary>
    public bool HasSimpleToken => credentials.CanRefresh && credentials.TryGet(out string? token) && token.AsSpan().Count('.') == 1;

    private CallOptions Limited => new() { Timeout = Limit, RequiresLeader = true };

    /// <summary>
    /// Learns the cluster ID of a server that is alive, and tests the token there. A transaction without operations needs neither a permission nor a leader.
    /// </summary>
    /// <remarks>
    /// A simple token names an index of the log, and a member waits for that index before it refuses the token. After a restore the index is far
    /// ahead, and etcd lets every call with that token hang. So a token without an answer is dropped.
    /// </remarks>
    public async Task AdmitAsync(RoutedEndpoint endpoint)
    {
        credentials.TryGet(out string? token);
        try
        {
            TxnResponse answer = await endpoint.Channel.UnaryAsync(KvMethods.Txn, new TxnRequest(), new CallOptions { Timeout = Limit }, token, CancellationToken.None).ConfigureAwait(false);
            endpoint.ClusterId = answer.Header?.ClusterId ?? 0;
        }
        catch (CallException failure)
        {
            // etcd and its proxies report a timeout with several codes.
            bool hasTimedOut = FailureKinds.MayHaveRun(failure) && failure.Code != StatusCode.Unavailable;
            if (HasSimpleToken && (hasTimedOut || credentials.IsRefusal(failure)))
                credentials.Forget(token);
        }

        endpoint.WasAskedForCluster = true;
    }

    /// <summary>Gets the header of a read; null if the member serves but refuses this read, for example for a missing permission.</summary>
    /// <exception cref="CallException">The endpoint cannot serve.</exception>
    public async Task<ResponseHeader?> TryReadAsync(RoutedEndpoint endpoint)
    {
        credentials.TryGet(out string? token);
        try
        {
            return await (options.OrdersEndpoints ? ListMembersAsync(endpoint.Channel, token) : ReadAsync(endpoint.Channel, token)).ConfigureAwait(false);
        }
        catch (CallException refusal) when (!FailureKinds.IsTemporary(refusal))
        {
            return null;
        }
    }

    /// <summary>Gets the cluster's ID and current revision, whatever permissions the user has.</summary>
    /// <exception cref="CallException">The endpoint cannot serve, or does not accept the user.</exception>
    public async Task<ResponseHeader> IdentifyAsync(RoutedEndpoint endpoint)
    {
        Channel channel = endpoint.Channel;
        credentials.TryGet(out string? token);
        try
        {
            return await IdentifyAsync(channel, token).ConfigureAwait(false);
        }
        catch (CallException refusal) when (credentials.CanRefresh && credentials.IsRefusal(refusal))
        {
            // This token is not shared with other calls: it may be one of another cluster.
            AuthenticateResponse login = await channel.UnaryAsync(AuthMethods.Authenticate, credentials.Login, _login).ConfigureAwait(false);
            return await IdentifyAsync(channel, login.Token).ConfigureAwait(false);
        }
    }

    private static TimeSpan Finite(TimeSpan limit) => limit == Timeout.InfiniteTimeSpan ? TimeSpan.FromMinutes(1) : limit;

    private async Task<ResponseHeader> IdentifyAsync(Channel channel, string? token)
    {
        try
        {
            return await ReadAsync(channel, token).ConfigureAwait(false);
        }
        catch (CallException refusal) when (refusal.Reason == Reason.PermissionDenied)
        {
            return (await channel.UnaryAsync(KvMethods.Txn, s_emptyWrite, Limited, token, CancellationToken.None).ConfigureAwait(false)).Header ?? new();
        }
    }

    /// <summary>Every user may ask this. So a check of each new connection leaves no denials in the audit log.</summary>
    private async Task<ResponseHeader> ListMembersAsync(Channel channel, string? token) =>
        (await channel.UnaryAsync(ClusterMethods.MemberList, new MemberListRequest { Linearizable = true }, Limited, token, CancellationToken.None).ConfigureAwait(false)).Header ?? new();

    private async Task<ResponseHeader> ReadAsync(Channel channel, string? token)
    {
        // A range with an end, because a leasing proxy answers single keys from its cache, with an old revision.
        ByteString key = Key;
        RangeRequest read = new() { Key = key, RangeEnd = ByteString.CopyFrom([.. key.Span, 0]), CountOnly = true };
        return (await channel.UnaryAsync(KvMethods.Range, read, Limited, token, CancellationToken.None).ConfigureAwait(false)).Header ?? new();
    }
}
