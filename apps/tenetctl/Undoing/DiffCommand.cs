using Tenet.Client.Past.Selecting;
using Tenet.CommandLine;
using Tenet.Ctl.Changes;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Output;
using Tenet.Ctl.Times;
using Tenet.Undo.Reading;

namespace Tenet.Ctl.Undoing;

/// <summary><c>diff</c></summary>
internal static class DiffCommand
{
    public static Command Create(GlobalFlags globals)
    {
        Command command = new("diff [prefix] (--only <revision> | --from <time or revision>) [options]", "Shows what changes did to keys, or how keys differ between two times")
        {
            ArgumentsWanted = "diff command needs one argument as prefix; \"\" means all keys. Put a time with spaces in quotes",
            Group = CommandGroups.Past,
            YieldsAbbreviations = true,
            Description = """
                Shows what changes did to keys, or how keys differ between two times. etcdctl does not have this command.

                It lists the keys that were created, changed and deleted, when and by whom, and how their values differ. Kubernetes objects
                are decoded, and the values of Secrets are hidden. -w json has the whole values, those of Secrets too. The prefix "" means all keys.

                If the history is compacted, a member takes the past from its archive. etcd knows no times and no authors.
                """,
            Example = """
                tenetctl diff --only 4711
                tenetctl diff /config/ --from 5m
                tenetctl diff --namespace shop --from 4700 --to 4711 --keys-only
                """,
        };
        SelectorFlags selector = new(command.Flags)
        {
            SinceAlias = command.Flags.Text("from", "", "the earlier state: a revision, a time, how long ago it was, or a point"),
            UntilAlias = command.Flags.Text("to", "", "the later state (default: the present)"),
        };
        Flag<bool> keysOnly = command.Flags.Switch("keys-only", false, "show no values");
        Flag<bool> showSecrets = command.Flags.Switch("show-secrets", false, "show the values of Kubernetes Secrets");
        command.Run = async invocation =>
        {
            string prefix = invocation.Arguments switch
            {
                [string one] => one,
                [] when selector.IsAimed => "",
                _ => throw invocation.Command.WrongArguments(0),
            };
            Selection selection = selector.Read(prefix, needsStart: true);
            await using Session session = await Session.OpenAsync(globals, invocation);
            PlanRunner.CheckFormat(session);
            using Difference difference = await session.ReadPastAsync(link => Difference.ReadAsync(link, selection, keysOnly.Value));
            if (session.Display.Format == OutputFormat.Json)
                DiffReports.WriteJson(session.Console.Out, difference);
            else
                DiffReports.WriteText(session.Console.Out, difference, selector.Heading(prefix, selection, difference.ClusterId), keysOnly.Value, showSecrets.Value);
            difference.Omissions.Report(session.Console);
            return ExitCode.Success;
        };
        return command;
    }
}
