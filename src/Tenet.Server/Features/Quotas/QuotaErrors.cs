using Tenet.Protocol.Errors;

namespace Tenet.Server.Features.Quotas;

/// <summary>Refusals by the quota of a prefix, and of <c>tenetctl quota</c>.</summary>
internal static class QuotaErrors
{
    /// <summary><c>--quota-backend-bytes</c> limits all keys together.</summary>
    public static EtcdError BadQuota { get; } = new(StatusCode.InvalidArgument, "a quota needs a prefix of 1 to 1,024 bytes, and a positive limit of bytes or keys");

    /// <summary><c>tenetctl quota list</c> shows the prefixes.</summary>
    public static EtcdError QuotaUnknown { get; } = new(StatusCode.NotFound, "this prefix has no quota");

    /// <summary>Delete quotas, or give one to a shorter prefix.</summary>
    public static EtcdError TooManyQuotas { get; } = new(StatusCode.FailedPrecondition, "all quotas together may take 128 KiB: delete some first");

    /// <summary>Nothing was written. Deletions go on, also those of <c>kubectl delete</c>, and existing keys may grow a little.</summary>
    public static EtcdError PrefixFull(string prefix, string limit, string arguments) =>
        new(StatusCode.ResourceExhausted, $"prefix quota exceeded: '{prefix}' may have {limit}. Delete keys there, or have root raise the limit with 'tenetctl quota set {arguments}'");

    /// <summary>Nothing was written. The existing keys have used up the reserve of a full prefix. What a deletion or a smaller value frees can be used again.</summary>
    public static EtcdError PrefixReserveUsedUp(string prefix, string limit, string arguments) =>
        new(StatusCode.ResourceExhausted, $"prefix quota exceeded: '{prefix}' may have {limit}. Delete keys there, make them smaller, or have root raise the limit with 'tenetctl quota set {arguments}'");

    /// <summary>Nothing was written. The write would not fit into the empty prefix either.</summary>
    public static EtcdError PrefixTooSmall(string prefix, string limit, string arguments) =>
        new(StatusCode.ResourceExhausted, $"prefix quota exceeded: '{prefix}' may have {limit}. This write alone needs more: write less, or have root raise the limit with 'tenetctl quota set {arguments}'");

    /// <summary>etcd or an older version has run on this member's data, or has sent it a database. The next change through another member brings it up to date.</summary>
    public static EtcdError RecordMissed(string member) =>
        new(StatusCode.FailedPrecondition, $"this member has missed changes of the quotas: give the command to the member {member}");
}
