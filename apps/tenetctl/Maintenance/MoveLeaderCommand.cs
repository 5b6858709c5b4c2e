using Tenet.Client.Calls.Methods;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Members;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Ctl.Maintenance;

/// <summary><c>move-leader</c>: finds the leader first, because only it can transfer the leadership.</summary>
internal static class MoveLeaderCommand
{
    public static Command Create(GlobalFlags globals) => new("move-leader <member>", "Makes another member the leader, given by its name or ID")
    {
        ArgumentsWanted = "move-leader command needs 1 argument",
        CompleteArgument = invocation => Completions.MembersAsync(globals, invocation),
        Group = CommandGroups.Cluster,
        Example = "tenetctl move-leader n2",
        Run = async invocation =>
        {
            invocation.RequireArgument();
            await using Session session = await Session.OpenAsync(globals, invocation);
            ulong target = await new MemberIdentifier(invocation.Arguments[0]).ResolveAsync(session);
            foreach (string endpoint in globals.OtherEndpoints.Count > 0 ? await LeaderUrlsAsync(session) : session.Endpoints)
            {
                await using Session one = session.At(endpoint, invocation);
                StatusResponse status = await one.CallAsync(MaintenanceMethods.Status, new StatusRequest());
                ulong leader = status.Leader;
                if (leader != status.Header.MemberId)
                    continue;
                MoveLeaderResponse response = await one.CallAsync(MaintenanceMethods.MoveLeader, new MoveLeaderRequest { TargetID = target });
                session.Display.Show(new()
                {
                    Message = response,
                    Simple = writer => writer.Line($"Leadership transferred from {leader:x} to {target:x}"),
                });
                return ExitCode.Success;
            }

            throw new CommandException(ExitCode.BadArguments, $"no leader endpoint given at [{string.Join(' ', session.Endpoints)}]");
        },
    };

    private static async Task<IReadOnlyList<string>> LeaderUrlsAsync(Session session)
    {
        MemberListResponse list = await session.CallAsync(ClusterMethods.MemberList, new MemberListRequest { Linearizable = true });
        StatusResponse status = await session.CallAsync(MaintenanceMethods.Status, new StatusRequest());
        return [.. list.Members.Where(member => member.ID == status.Leader).SelectMany(static member => member.ClientURLs)];
    }
}
