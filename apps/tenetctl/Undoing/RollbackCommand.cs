using Google.Protobuf;
using Tenet.CommandLine;
using Tenet.Ctl.Changes;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Keys;
using Tenet.Ctl.Times;

namespace Tenet.Ctl.Undoing;

/// <summary><c>rollback</c></summary>
internal static class RollbackCommand
{
    public static Command Create(GlobalFlags globals)
    {
        Command command = new("rollback <prefix> --to <time or revision> [options]", "Makes the keys with a prefix what they were at a time or a revision")
        {
            Group = CommandGroups.KeyValue,
            YieldsAbbreviations = true,
            Description = """
                Makes the keys with a prefix what they were at a time or a revision. etcdctl does not have this command.

                It shows what it would create, change and delete, and asks. A key that changes after the preview is skipped and named. The
                command can be interrupted and repeated, and it prints the command that undoes it.

                A key gets its lease back if that still exists. A key whose lease has ended is left out.

                If the history is compacted, a member takes the past from its archive. Against etcd, only revisions work.
                """,
            Example = """
                tenetctl rollback /config/ --to 10m
                tenetctl rollback /config/ --to 2026-12-24T18:00:00Z --dry-run
                tenetctl rollback /config/ --to 4711 --yes
                """,
        };
        Flag<string> to = command.Flags.Text("to", "", "the state to go back to: a revision, a time, or how long ago it was");
        to.IsRequired = true;
        Flag<bool> all = command.Flags.Switch("all", false, "roll back all keys of the cluster, instead of a prefix");
        Flag<bool> keepLeased = command.Flags.Switch("keep-leased", false, "neither change nor delete keys that have a lease");
        Flag<bool> restoreExpired = command.Flags.Switch("restore-expired", false, "bring back keys whose lease has ended. They get no lease, and never expire");
        PlanFlags flags = new(command.Flags);
        command.Run = async invocation =>
        {
            ByteString prefix = Prefix(invocation.Arguments, all.Value);
            PastMoment moment = PastMoment.Parse(to.Value);
            await using Session session = await Session.OpenAsync(globals, invocation);
            PlanRunner.CheckFormat(session);
            RollbackPlanner planner = new(session, prefix) { KeepsLeased = keepLeased.Value, RestoresExpired = restoreExpired.Value };
            using ChangePlan plan = await planner.PlanAsync(moment);
            await new PlanRunner(session, globals, flags).RunAsync(plan);
            return ExitCode.Success;
        };
        return command;
    }

    /// <summary>An unset variable in a script gives an empty prefix, which must not mean all keys.</summary>
    private static ByteString Prefix(IReadOnlyList<string> arguments, bool isAll) => (arguments, isAll) switch
    {
        ([] or [""], true) => ByteString.Empty,
        ([""], false) => throw new CommandException(ExitCode.BadArguments, "the prefix is empty. To roll back all keys of the cluster, add --all"),
        ([string prefix], false) => Bytes.Of(prefix),
        (_, true) => throw new CommandException(ExitCode.BadArguments, "`--all` and a prefix cannot be set at the same time, choose one"),
        _ => throw new CommandException(ExitCode.BadArguments, "rollback command needs one argument as prefix, or --all. Put a time with spaces in quotes"),
    };
}
