using System.Diagnostics;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Output;
using Tenet.Ctl.Usage;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Pki;

/// <summary><c>user revoke</c>.</summary>
internal static class RevokeCommand
{
    private const string Unimplemented = "nothing was revoked: the endpoint is etcd, a proxy or an older Tenet. Give --endpoints of a member with this version";

    private static readonly TimeSpan RenewalTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <param name="globals">The flags of all commands.</param>
    /// <param name="revokeRole">In etcdctl, this name abbreviates that command.</param>
    public static Command Create(GlobalFlags globals, Command revokeRole) => new("revoke <user name>", "Ends all certificates that a user has got so far")
    {
        ArgumentsMax = revokeRole.ArgumentsMax,
        YieldsAbbreviations = true,
        Description = """
            Ends all certificates that a user has got so far, and their connections. It needs a cluster that tenet init has made.

            The user keeps its roles and its password, and `user issue` gives it new files. For root, each machine makes itself new files.
            With a role as a second argument, this is `user revoke-role`.
            """,
        Example = "tenetctl user revoke shop",
        Run = invocation => invocation.Arguments switch
        {
            [] => throw new CommandException(ExitCode.BadArguments, "give the name of one user"),
            [var user] => PkiCalls.RunAsync(globals, invocation, session => RunAsync(session, user, globals.Cert.Value), Unimplemented),
            _ => revokeRole.Run!(invocation),
        },
    };

    private static async Task<Report> RunAsync(Session session, string user, string ownCertificate)
    {
        bool isRenewed = user == "root" && ownCertificate == Path.Combine(MachineLayout.Directory, MachineLayout.Pki, MachineLayout.RootCertificate);
        DateTime? written = isRenewed ? File.GetLastWriteTimeUtc(ownCertificate) : null;
        Enforcement enforcement = await session.AskAsync(Routes.PkiRevoke, new RevokeRequest { User = user });
        RevocationWarnings.Write(session, enforcement.Members);
        if (written is not null)
            await AwaitRenewalAsync(session, ownCertificate, written.Value);
        return new Report
        {
            Simple = writer => writer.Line($"Certificates of user {PrintedText.Name(user)} revoked"),
            Json = json =>
            {
                json.BeginObject().Name("user").Text(user).Name("not_enforced_by").BeginArray();
                foreach (UnenforcingMember member in enforcement.Members)
                    json.BeginObject().Name("name").Text(member.Name).Name("reason").Text(member.IsOlder ? "older" : "unconfirmed").EndObject();
                json.EndArray().EndObject();
            },
        };
    }

    /// <summary>The next command of a script needs the machine's new files.</summary>
    private static async Task AwaitRenewalAsync(Session session, string certificate, DateTime written)
    {
        Stopwatch waited = Stopwatch.StartNew();
        while (File.GetLastWriteTimeUtc(certificate) == written && waited.Elapsed < RenewalTimeout)
            await Task.Delay(Pause, session.Cancellation);
        if (File.GetLastWriteTimeUtc(certificate) == written)
            session.Console.Error.Line("warning: this machine gets new files for root only when its member runs, with this version");
    }
}
