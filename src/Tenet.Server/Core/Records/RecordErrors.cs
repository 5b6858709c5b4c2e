using Tenet.Protocol.Errors;

namespace Tenet.Server.Records;

/// <summary>Refusals of a change of the cluster's record, which has the CA, the tokens and the quotas.</summary>
internal static class RecordErrors
{
    /// <summary>Only a cluster that <c>tenet init</c> has made has tokens and a CA. With the Helm chart, users come from its values.</summary>
    public static EtcdError NoCa { get; } = new(StatusCode.FailedPrecondition, "this member has no CA of its own: it was not set up by 'tenet init' or 'tenet join'");

    /// <summary>A later version has written the cluster's record. Upgrade this member.</summary>
    public static EtcdError RecordTooNew { get; } = new(StatusCode.FailedPrecondition, "the cluster's record is of a later version: upgrade this member");

    /// <summary>Tokens, machines and quotas share 256 KiB of the record. Users do not count.</summary>
    public static EtcdError RecordFull { get; } = new(StatusCode.FailedPrecondition, "the cluster's record is full: revoke tokens, or delete quotas");

    /// <summary>Other changes were first, many times in a row. Nothing has happened. Try again.</summary>
    public static EtcdError RecordBusy { get; } = new(StatusCode.Unavailable, "the cluster's record is changing: try again");

    /// <summary>etcd and older versions drop changes of the cluster's record. Upgrade or remove that member.</summary>
    public static EtcdError CannotKeepRecord(string member) =>
        new(StatusCode.FailedPrecondition, $"the member {member} cannot keep the cluster's record, or does not say so: run this version of Tenet there, or remove it");
}
