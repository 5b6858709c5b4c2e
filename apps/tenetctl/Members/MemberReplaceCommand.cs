using Tenet.Client.Calls;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Output;
using Tenet.Ctl.Processes;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Ctl.Members;

/// <summary><c>member replace</c></summary>
internal static class MemberReplaceCommand
{
    public static Command Create(GlobalFlags globals)
    {
        Command command = new("replace <member> [options]", "Replaces a member by a new one")
        {
            ArgumentsWanted = "member replace needs one argument: the name or ID of the old member",
            CompleteArgument = invocation => Completions.MembersAsync(globals, invocation),
            Description = """
                Replaces a member, given by its name or ID, by a new one with other data and peer URLs. etcdctl does not have this command.

                The new member is added as a learner. Start it with the settings that the command prints. When it has caught up, it becomes a voting
                member, and the old one is removed. An old member that does not answer is removed first. No step is taken that would cost the
                cluster its quorum.

                The command can be interrupted at any time. Run it again with the same arguments, and it continues.

                The simple format has the settings and a line for each step. In all other formats these go to standard error, and standard output has
                the members after the replacement, as from `tenetctl member list`.
                """,
            Example = "tenetctl member replace n1 --peer-urls=http://10.0.0.4:2380",
        };
        Flag<string> peerUrls = command.Flags.Text("peer-urls", "", "comma separated peer URLs for the new member.");
        Flag<string> name = command.Flags.Text("name", "", "name for the new member (default: the old name, or the same with a free number)");
        Flag<bool> asVoter = command.Flags.Switch("as-voter", false, "add the new member with its vote at once, because a standby has the place for a learner");
        command.Run = async invocation =>
        {
            invocation.RequireArgument();
            string[] urls = PeerUrls.Parse(peerUrls.Value);
            await using Session session = await Session.OpenAsync(globals, invocation);
            using Interruption interruption = new(session.Cancellation);
            await using Replacement replacement = new(session, invocation.Arguments[0], urls, name.Value, interruption.Token) { AddsVoter = asVoter.Value };
            try
            {
                MemberListResponse members = await replacement.RunAsync();
                if (session.Display.Format != OutputFormat.Simple)
                    session.Display.Show(MemberReports.List(members, session.Display.IsHex));
                return ExitCode.Success;
            }
            catch (CallException exception)
            {
                throw session.ToCommandException(exception);
            }
            catch (OperationCanceledException exception)
            {
                throw new CommandException(ExitCode.Error, "interrupted. Run the same command again to continue", exception);
            }
        };
        return command;
    }
}
