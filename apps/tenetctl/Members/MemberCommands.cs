using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Keys;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Ctl.Members;

/// <summary><c>member</c> and its sub-commands.</summary>
internal static class MemberCommands
{
    public static Command Create(GlobalFlags globals) => new Command("member <subcommand>", "Lists, adds, replaces and removes members")
    {
        Group = CommandGroups.Cluster,
    }.Add(Add(globals), Remove(globals), Update(globals), List(globals), Promote(globals), MemberReplaceCommand.Create(globals));

    private static Command Add(GlobalFlags globals)
    {
        Command command = new("add <memberName> [options]", "Adds a member into the cluster")
        {
            // NameOf refuses more than one, with etcdctl's hint for a URL.
            ArgumentsMax = Command.AnyNumber,
            Example = "tenetctl member add n4 --learner --peer-urls http://10.0.0.4:2380",
        };
        Flag<string> peerUrls = command.Flags.Text("peer-urls", "", "comma separated peer URLs for the new member.");
        Flag<bool> learner = command.Flags.Switch("learner", false, "indicates if the new member is raft learner");
        command.Run = async invocation =>
        {
            string name = NameOf(invocation.Arguments);
            MemberAddRequest request = new() { IsLearner = learner.Value, PeerURLs = { PeerUrls.Parse(peerUrls.Value) } };
            await using Session session = await Session.OpenAsync(globals, invocation);
            MemberAddResponse response = await session.CallAsync(ClusterMethods.MemberAdd, request);
            session.Display.Show(MemberReports.Added(response, name, peerUrls.Value, session.Display.IsHex));
            return ExitCode.Success;
        };
        return command;
    }

    private static Command Remove(GlobalFlags globals) => new("remove <member>", "Removes a member, given by its name or ID")
    {
        ArgumentsWanted = "member ID is not provided",
        CompleteArgument = invocation => Completions.MembersAsync(globals, invocation),
        Example = "tenetctl member remove n3\ntenetctl member remove 8e9e05c52164694d",
        Run = async invocation =>
        {
            MemberIdentifier named = MemberIdentifier.OfArgument(invocation);
            await using Session session = await Session.OpenAsync(globals, invocation);
            ulong member = await named.ResolveAsync(session);
            var unenforcing = await Pki.RevocationWarnings.ForeseeAsync(session, globals, user: "");
            MemberRemoveRequest request = new() { ID = member };
            bool isOnMachine = globals.KnownEndpoints.Count > 0;
            MemberRemoveResponse response = await (isOnMachine ? RemovePatientlyAsync(session, request) : session.CallAsync(ClusterMethods.MemberRemove, request));
            session.Display.Show(MemberReports.Removed(member, response, session.Display.IsHex));
            Pki.RevocationWarnings.Write(session, unenforcing.IntersectBy(response.Members.Select(static left => left.Name), static other => other.Name));
            return ExitCode.Success;
        },
    };

    /// <summary>A removal often follows a join at once, and the new member counts only when it has been connected for five seconds.</summary>
    private static async Task<MemberRemoveResponse> RemovePatientlyAsync(Session session, MemberRemoveRequest request)
    {
        session.WritesWarnings = false;
        try
        {
            return await MemberChanges.MakeAsync(session.Calls, ClusterMethods.MemberRemove, request, session.Bounded, session.Cancellation);
        }
        catch (CallException failure)
        {
            throw session.ToCommandException(failure);
        }
    }

    private static Command Update(GlobalFlags globals)
    {
        Command command = new("update <member> [options]", "Changes the peer URLs of a member, given by its name or ID")
        {
            ArgumentsWanted = "member ID is not provided",
            CompleteArgument = invocation => Completions.MembersAsync(globals, invocation),
            Example = "tenetctl member update n3 --peer-urls http://10.0.0.9:2380",
        };
        Flag<string> peerUrls = command.Flags.Text("peer-urls", "", "comma separated peer URLs for the updated member.");
        command.Run = async invocation =>
        {
            MemberIdentifier named = MemberIdentifier.OfArgument(invocation);
            MemberUpdateRequest request = new() { PeerURLs = { PeerUrls.Parse(peerUrls.Value) } };
            await using Session session = await Session.OpenAsync(globals, invocation);
            request.ID = await named.ResolveAsync(session);
            MemberUpdateResponse response = await session.CallAsync(ClusterMethods.MemberUpdate, request);
            session.Display.Show(MemberReports.Updated(request.ID, response, session.Display.IsHex));
            return ExitCode.Success;
        };
        return command;
    }

    private static Command List(GlobalFlags globals)
    {
        Command command = new("list", "Lists all members in the cluster")
        {
            Description = """
                Lists all members in the cluster.

                The simple format has a line for each member, with commas between ID, status, name, peer addresses, client addresses,
                and whether it is a learner.
                """,
            Example = "tenetctl member list -w table",
        };
        Flag<string> consistency = command.Flags.Text("consistency", "l", "Linearizable(l) or Serializable(s)");
        command.Run = async invocation =>
        {
            bool isSerializable = Consistency.IsSerializable(consistency.Value);
            await using Session session = await Session.OpenAsync(globals, invocation);
            MemberListResponse response = await session.CallAsync(ClusterMethods.MemberList, new MemberListRequest { Linearizable = !isSerializable });
            session.Display.Show(MemberReports.List(response, session.Display.IsHex));
            return ExitCode.Success;
        };
        return command;
    }

    private static Command Promote(GlobalFlags globals) => new("promote <member>", "Gives a vote to a learner, given by its name or ID")
    {
        ArgumentsWanted = "member ID is not provided",
        CompleteArgument = invocation => Completions.MembersAsync(globals, invocation),
        Example = "tenetctl member promote n4",
        Run = async invocation =>
        {
            MemberIdentifier named = MemberIdentifier.OfArgument(invocation);
            await using Session session = await Session.OpenAsync(globals, invocation);
            ulong member = await named.ResolveAsync(session);
            MemberPromoteResponse response = await session.CallAsync(ClusterMethods.MemberPromote, new MemberPromoteRequest { ID = member });
            session.Display.Show(MemberReports.Promoted(member, response, session.Display.IsHex));
            return ExitCode.Success;
        },
    };

    private static string NameOf(IReadOnlyList<string> arguments) => arguments.Count switch
    {
        1 => arguments[0],
        0 => throw new CommandException(ExitCode.BadArguments, "member name not provided"),
        _ => throw new CommandException(ExitCode.BadArguments, "too many arguments" + string.Concat(
            arguments.Where(static argument => argument.StartsWith("http", StringComparison.OrdinalIgnoreCase)).Select(static url => $", did you mean --peer-urls={url}"))),
    };
}
