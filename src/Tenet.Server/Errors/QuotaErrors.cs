using Tenet.Protocol.Errors;

namespace Tenet.Server.Errors;

/// <summary>Refusals by the quota of a prefix, and of <c>tenetctl quota</c>.</summary>
internal static class QuotaErrors
{
    /// <summary><c>--quota-backend-bytes</c> limits all keys together.</summary>
    public static EtcdError BadQuota { get; } = new(StatusCode.InvalidArgument, "a quota needs a prefix of 1 to 1,024 bytes, and a positive limit of bytes or keys");

    /// <summary><c>tenetctl quota list</c> shows the prefixes.</summary>
    public static EtcdError QuotaUnknown { get; } = new(StatusCode.NotFound, "this prefix has no quota");

    /// <summary>Delete quotas, or give one to a shorter prefix.</summary>
    public static EtcdError TooManyQuotas { get; } = new(StatusCode.FailedPrecondition, "all quotas together may take 128 KiB: delete some first");

    /// <summary>Nothing was written. Deletions and writes that do not grow the prefix go on.</summary>
    public static EtcdError PrefixFull(string prefix, string limit) =>
        new(StatusCode.ResourceExhausted, $"prefix quota exceeded: '{prefix}' may have {limit}. Delete keys there, or raise the limit with 'tenetctl quota set'");

    /// <summary>etcd or an older version has run on this member's data, or has sent it a database. The next change through another member brings it up to date.</summary>
    public static EtcdError RecordMissed(string member) =>
        new(StatusCode.FailedPrecondition, $"this member has missed changes of the quotas: give the command to the member {member}");
}
