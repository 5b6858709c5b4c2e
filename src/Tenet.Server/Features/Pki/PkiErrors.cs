using Tenet.Protocol.Errors;

namespace Tenet.Server.Features.Pki;

/// <summary>Refusals of <c>tenet join</c>, and of the commands for tokens, certificates and the CA.</summary>
internal static class PkiErrors
{
    /// <summary>The cluster does not have this token. A change of the CA revokes all tokens.</summary>
    public static EtcdError TokenUnknown { get; } = new(StatusCode.NotFound, "the token is wrong, revoked or long expired: 'tenetctl token create' on a member makes a new one");

    /// <summary>Make a new token. The member's clock decides.</summary>
    public static EtcdError TokenExpired { get; } = new(StatusCode.FailedPrecondition, "the token has expired: 'tenetctl token create' on a member makes a new one");

    /// <summary>Give a token a lifetime between a second and a year, and a certificate one that is not negative.</summary>
    public static EtcdError BadLifetime { get; } = new(StatusCode.InvalidArgument, "the lifetime must be positive, and for a token at most a year");

    /// <summary>A name or a URL of a joining machine cannot be used. Give <c>--name</c> and <c>--host</c>.</summary>
    public static EtcdError BadMachine { get; } = new(StatusCode.InvalidArgument, "a machine needs a name, a key and an https peer URL");

    /// <summary>A further standby, or the second voter, has to join as a learner, and standbys have all places for learners.</summary>
    public static EtcdError NoPlaceBesideStandby { get; } =
        new(StatusCode.FailedPrecondition, "this machine has to join as a learner, and a standby has that place: run 'tenet init --max-learners 8' on all members, and repeat this command with that flag");

    /// <summary>A certificate's name has at most 64 characters, and names that begin with <c>tenet:</c> are the members'.</summary>
    public static EtcdError BadUserName { get; } = new(StatusCode.InvalidArgument, "a user with a certificate needs a name of 1 to 64 characters that does not begin with 'tenet:'");

    /// <summary>Only two CAs are trusted at a time. <c>tenetctl ca status</c> shows who still needs the old one.</summary>
    public static EtcdError ChangeUnderWay { get; } = new(StatusCode.FailedPrecondition, "a change of the CA is under way: see 'tenetctl ca status', and end it with 'tenetctl ca retire'");

    /// <summary>Users have 9 MiB of the cluster's record, and new ones stop at 6 MiB. Machines, tokens and revocations go on working.</summary>
    public static EtcdError TooManyUsers { get; } = new(StatusCode.FailedPrecondition, "too many users have certificates: delete those that nobody needs. 'tenetctl ca status' lists them");

    /// <summary>An older version has 256 KiB for the whole record. With more users, it could not make a token or admit a machine.</summary>
    public static EtcdError TooManyUsersForOlder(string member) =>
        new(StatusCode.FailedPrecondition, $"the member {member} runs an older version, which cannot store more users with certificates: upgrade or remove it, or delete users");

    /// <summary>Another member has the name or the address of the machine that joins.</summary>
    public static EtcdError MachineTaken(string member, string url, string id) =>
        new(StatusCode.AlreadyExists, $"the cluster has the member {member} at {url}. Give this machine another --name or --host. If that one is lost, run 'tenetctl member remove {id}' first");

    /// <summary>Those users would be locked out. A member that is down gets its new certificate when it returns.</summary>
    public static EtcdError OldCaInUse(string holders) =>
        new(StatusCode.FailedPrecondition, $"these have no certificate of the new CA: {holders}. Start the members and run 'tenetctl user issue' for the users, or add --force");

    /// <summary>The member lacks a key of the archive, its clock is wrong, or a public key is malformed.</summary>
    public static EtcdError CannotSign(string reason) => new(StatusCode.FailedPrecondition, $"the CA cannot be used: {reason}");
}
