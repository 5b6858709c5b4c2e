using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Tenet.Client.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Wire;

namespace Tenet.Client;

/// <summary>Words who has asked for which keys, because a member's refusal does not.</summary>
internal static class DeniedAttempt
{
    /// <summary>Only the member knows which key of a transaction it has refused, so all are named.</summary>
    private const int KeysMax = 20;

    /// <summary>Who a client is to the cluster. As in etcd, a token comes before a password, and that before a certificate.</summary>
    public static string CallerOf(TenetClientOptions options, SslClientAuthenticationOptions? tls) => options switch
    {
        { Token.Length: > 0 } => "the user of the token",
        { User.Length: > 0 } => UserNamed(options.User),
        _ when CertificateOf(tls) is { } certificate => UserNamed(certificate.GetNameInfo(X509NameType.SimpleName, forIssuer: false)),
        _ => "a client without a user",
    };

    /// <summary>Adds the attempt to a refusal of access, and leaves other failures as they are.</summary>
    /// <param name="failure">The failure of a call.</param>
    /// <param name="caller">Who the client is to the cluster.</param>
    /// <param name="request">The request, with the keys as the cluster has them.</param>
    public static CallException Explained(this CallException failure, string caller, object? request)
    {
        if (failure is not AccessDeniedException denied)
            return failure;
        string[] parts = [.. PartsOf(request).Distinct().Take(KeysMax + 1)];
        string more = parts.Length > KeysMax ? " and more" : "";
        denied.Attempt = parts.Length == 0 ? $"the caller is {caller}" : $"{caller} asked to {string.Join(", ", parts.Take(KeysMax))}{more}";
        return denied;
    }

    private static X509Certificate2? CertificateOf(SslClientAuthenticationOptions? tls) =>
        tls?.ClientCertificateContext?.TargetCertificate ?? tls?.ClientCertificates?.OfType<X509Certificate2>().FirstOrDefault();

    private static string UserNamed(string name) => $"the user \"{PrintedBytes.Line(name)}\"";

    private static IEnumerable<string> PartsOf(object? request) => request switch
    {
        RangeRequest read => [$"read {Keys(read.Key, read.RangeEnd)}"],
        PutRequest put => [$"write {Quoted(put.Key)}"],
        DeleteRangeRequest deletion => [$"delete {Keys(deletion.Key, deletion.RangeEnd)}"],
        WatchCreateRequest watch => [$"watch {Keys(watch.Key, watch.RangeEnd)}"],
        Protocol.Tenetpb.ChangesRequest changes => [$"list the changes of {Keys(changes.Key, changes.RangeEnd)}"],
        Compare condition => [$"read {Keys(condition.Key, condition.RangeEnd)}"],
        RequestOp one => PartsOf(one.RequestRange ?? one.RequestPut ?? one.RequestDeleteRange ?? (object?)one.RequestTxn),
        TxnRequest txn => txn.Success.Concat<object>(txn.Failure).Concat(txn.Compare).SelectMany(PartsOf),
        _ => [],
    };

    private static string Keys(ByteString key, ByteString end) => end switch
    {
        { IsEmpty: true } => Quoted(key),
        [0] when key is [0] => "all keys",
        _ when end == PrefixRange.EndOf(key) => $"the prefix {Quoted(key)}",
        _ => $"the keys from {Quoted(key)} on",
    };

    private static string Quoted(ByteString key) => $"\"{PrintedBytes.Of(key.Span)}\"";
}
