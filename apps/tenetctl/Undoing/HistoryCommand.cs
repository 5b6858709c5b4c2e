using Google.Protobuf;
using Tenet.Client.Past.Changes;
using Tenet.Client.Past.Reading;
using Tenet.Client.Past.Selecting;
using Tenet.CommandLine;
using Tenet.Ctl.Changes;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Keys;
using Tenet.Ctl.Output;
using Tenet.Ctl.Times;
using Tenet.Ctl.Usage;

namespace Tenet.Ctl.Undoing;

/// <summary><c>history</c></summary>
internal sealed class HistoryCommand(GlobalFlags globals, FlagSet flags)
{
    private readonly SelectorFlags _selector = new(flags);
    private readonly Flag<uint> _limit = flags.Unsigned32("limit", 20, "number of revisions to list (0 lists up to a million)");
    private readonly Flag<uint> _show = flags.Unsigned32("show", 10, "number of keys to list for each revision (0 lists all)");

    private static ReadOnlySpan<byte> Namespaces => "/registry/namespaces/"u8;

    public static Command Create(GlobalFlags globals)
    {
        Command command = new("history [prefix] [options]", "Lists who changed which keys, and when")
        {
            ArgumentsWanted = "history takes one prefix. Put a pattern, or a time with spaces, in quotes",
            Group = CommandGroups.Past,
            YieldsAbbreviations = true,
            Description = """
                Lists who changed which keys, and when, newest first. etcdctl does not have this command.

                The author is the user, or the name in the client's certificate. You see only keys that you may read. With the same flags, `diff`
                shows the values and `rollback` undoes the changes.

                If the history is compacted, a member takes the past from its archive. etcd knows no times and no authors.
                """,
            Example = """
                tenetctl history /config/
                tenetctl history --exact /config/db
                tenetctl history --deletions --author deploy-job --since 2h
                """,
        };
        command.Run = new HistoryCommand(globals, command.Flags).RunAsync;
        return command;
    }

    private static ByteString? DeletedNamespace(ChangeList list) =>
        list.Revisions.SelectMany(static each => each.Keys).FirstOrDefault(static each => each.Kind == ChangeKind.Delete && each.Key.Span.StartsWith(Namespaces)).Key;

    private async Task<int> RunAsync(Invocation invocation)
    {
        string prefix = invocation.Arguments is [string one] ? one : "";
        Selection selection = _selector.Read(prefix, needsStart: false);
        await using Session session = await Session.OpenAsync(globals, invocation);
        PlanRunner.CheckFormat(session);
        int limit = _limit.Value is > 0 and < ChangeList.RevisionsMax ? (int)_limit.Value : ChangeList.RevisionsMax;
        long keysMax = _show.Value == 0 ? long.MaxValue : _show.Value;
        using ChangeList list = await session.ReadPastAsync(link => ChangeList.ReadAsync(link, selection, limit, keysMax));
        ulong clusterId = list.ClusterId;
        if (session.Display.Format == OutputFormat.Json)
        {
            HistoryReports.WriteJson(session.Console.Out, list, clusterId);
        }
        else
        {
            HistoryReports.WriteText(session.Console.Out, list, _selector.Heading(prefix, selection, clusterId));
            WriteNextSteps(session.Console.Out, list, prefix, selection);
        }

        list.Omissions.Report(session.Console);
        return list.Gap is { } gap ? throw gap.ToCommandException() : ExitCode.Success;
    }

    private void WriteNextSteps(OutputWriter output, ChangeList list, string prefix, Selection selection)
    {
        if (list.Lack is null && !list.IsComplete)
            output.Line($"For older changes, use {(selection.Only is null ? $"--until {list.Reached}" : "a higher --limit")}.");
        if (list.Lack is not null && selection.Start is null)
            output.Line($"Nothing older can be listed: {PrintedText.Sentence(list.Lack)}.");
        if (list.Count == 0)
            return;
        if (DeletedNamespace(list) is { } key)
        {
            output.Line("Kubernetes deletes a namespace in many revisions. To bring it back, take the revision before it got a deletionTimestamp:");
            output.Line($"  {UndoCommand.Text(globals, "rollback", [], [$"--namespace {UndoCommand.Quoted(key.Span[Namespaces.Length..])} --to REVISION"])}");
        }

        string only = list.Count == 1 ? $"--only {list.Revisions.First().Stamp.Revision}" : "--only REVISION";
        output.Line("To see what one revision did, and to undo it:");
        foreach (string command in (string[])["diff", "rollback"])
            output.Line($"  {UndoCommand.Text(globals, command, Bytes.Of(prefix).Span, [.. _selector.FilterWords, only])}");
    }
}
