using Google.Protobuf;
using Tenet.CommandLine;
using Tenet.Ctl.Changes;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Keys;
using Tenet.Ctl.Output;
using Tenet.Ctl.Times;

namespace Tenet.Ctl.Undoing;

/// <summary><c>diff</c></summary>
internal static class DiffCommand
{
    public static Command Create(GlobalFlags globals)
    {
        Command command = new("diff <prefix> --from <time or revision> [options]", "Shows how the keys with a prefix differ between two times or revisions")
        {
            Group = CommandGroups.KeyValue,
            YieldsAbbreviations = true,
            Description = """
                Shows how the keys with a prefix differ between two times or revisions. etcdctl does not have this command.

                It lists the keys that were created, changed and deleted, when that was, and how text values differ. Long differences are
                shortened; -w json has the whole values. The prefix "" means all keys.

                If the history is compacted, a member takes the past from its archive. Against etcd, only revisions work.
                """,
            Example = """
                tenetctl diff /config/ --from 5m
                tenetctl diff /config/ --from 4700 --to 4711 --keys-only
                """,
        };
        Flag<string> from = command.Flags.Text("from", "", "the earlier state: a revision, a time, or how long ago it was");
        from.IsRequired = true;
        Flag<string> to = command.Flags.Text("to", "", "the later state (default: the present)");
        Flag<bool> keysOnly = command.Flags.Switch("keys-only", false, "show no values");
        command.Run = async invocation =>
        {
            if (invocation.Arguments.Count != 1)
                throw new CommandException(ExitCode.BadArguments, "diff command needs one argument as prefix; \"\" means all keys. Put a time with spaces in quotes");
            ByteString prefix = Bytes.Of(invocation.Arguments[0]);
            (PastMoment first, PastMoment? second) = (PastMoment.Parse(from.Value), to.IsGiven ? PastMoment.Parse(to.Value) : null);
            await using Session session = await Session.OpenAsync(globals, invocation);
            PlanRunner.CheckFormat(session);
            using PrefixComparison comparison = new(session, prefix);
            using Difference difference = await comparison.RunAsync(first, second, compared => Difference.ReadAsync(compared, keysOnly.Value));
            await difference.FindTimesAsync(session, prefix);
            if (session.Display.Format == OutputFormat.Json)
                DiffReports.WriteJson(session.Console.Out, difference);
            else
                DiffReports.WriteText(session.Console.Out, difference, prefix, keysOnly.Value);
            return ExitCode.Success;
        };
        return command;
    }
}
