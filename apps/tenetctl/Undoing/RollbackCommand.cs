using Tenet.Client.Past.Plans;
using Tenet.Client.Past.Reading;
using Tenet.Client.Past.Selecting;
using Tenet.CommandLine;
using Tenet.Ctl.Changes;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Keys;
using Tenet.Ctl.Times;
using Tenet.Foundation.Text;

namespace Tenet.Ctl.Undoing;

/// <summary><c>rollback</c></summary>
internal sealed class RollbackCommand(GlobalFlags globals, FlagSet flags)
{
    private const string ArgumentsWanted = "rollback command needs one argument as prefix, or --all. Put a time with spaces in quotes";

    private readonly SelectorFlags _selector = new(flags) { SinceAlias = flags.Text("to", "", "the state to go back to: a revision, a time, how long ago it was, or a point") };
    private readonly Flag<bool> _all = flags.Switch("all", false, "roll back all keys of the cluster, instead of a prefix");
    private readonly Flag<bool> _keepLeased = flags.Switch("keep-leased", false, "neither change nor delete keys that have a lease");
    private readonly Flag<bool> _locks = flags.Switch("include-locks", false, "roll back the keys of locks and elections too. A holder can lose its lock while it works");
    private readonly Flag<bool> _restoreExpired = flags.Switch("restore-expired", false, "bring back keys whose lease has ended. They get no lease, and never expire");
    private readonly Flag<bool> _controllersStopped = flags.Switch("controllers-stopped", false, "confirm that Kubernetes' controller managers and operators are stopped");
    private readonly Flag<string> _clusterId = flags.Text("cluster-id", "", "refuse any other cluster than this one. A printed undo has it, because revisions mean other writes elsewhere");
    private readonly PlanFlags _plan = new(flags);

    public static Command Create(GlobalFlags globals)
    {
        Command command = new("rollback [prefix] (--only <revision> | --to <time or revision>) [options]", "Undoes changes, or makes keys what they were at a time")
        {
            ArgumentsWanted = ArgumentsWanted,
            Group = CommandGroups.Past,
            YieldsAbbreviations = true,
            Description = """
                Undoes changes, or makes keys what they were at a time. etcdctl does not have this command.

                --to alone undoes all changes since then. With --only, --until, --author or --deletions it undoes just those changes, and a key
                that was written since is kept and named. `history` lists the same selection.

                It shows what it would create, change and delete, and asks. A key that changes after the preview is skipped and named. The
                command can be interrupted and repeated, and it prints the command that undoes it.

                Locks and elections stay as they are. Another key gets its lease back if that still exists. A key whose lease has ended is left out.

                If the history is compacted, a member takes the past from its archive. etcd knows no times and no authors.
                """,
            Example = """
                tenetctl rollback --only 4711
                tenetctl rollback /config/ --since 1h --author deploy-job
                tenetctl rollback /config/ --to 2026-12-24T18:00:00Z --dry-run
                """,
        };
        command.Run = new RollbackCommand(globals, command.Flags).RunAsync;
        return command;
    }

    /// <summary>A duration would mean a later state by the next run.</summary>
    private static string Repetition(Selection selection, Rollback rollback) => selection switch
    {
        { Only: not null } => "Run the same command again",
        { IsAllSince: true } => $"Run the command again with --to {rollback.From.Revision}",
        _ => $"Run the command again with --since {rollback.From.Revision} --until {rollback.To.Revision}",
    };

    private async Task<int> RunAsync(Invocation invocation)
    {
        string prefix = Prefix(invocation.Arguments);
        Selection selection = _selector.Read(prefix, needsStart: true);
        await using Session session = await Session.OpenAsync(globals, invocation);
        PlanRunner.CheckFormat(session);
        using Rollback rollback = await session.ReadPastAsync(link => PlanAsync(link, selection));
        await new PlanRunner(session, globals, _plan).RunAsync(new ShownPlan(rollback.Plan, Title(prefix, selection, rollback))
        {
            Point = rollback.From.Point,
            Repetition = Repetition(selection, rollback),
            Warning = await CompactionRisk.WarningAsync(session, rollback),
            IsRestricted = rollback.Omissions.IsRestricted,
            NeedsStoppedControllers = rollback.NeedsStoppedControllers,
            HasStoppedControllers = _controllersStopped.Value,
            Prefix = Bytes.Of(prefix),
            KeyWords = _selector.KeyWords.Concat(_locks.Value ? [$"--{_locks.Name}"] : []),
        });
        if (rollback.Omissions.UnknownAuthors is { } unknown)
            throw unknown.ToCommandException();

        // A mistyped name or revision must not look like a mistake that is undone.
        bool isAimed = !selection.IsAllSince || !_selector.IsPrefix;
        return isAimed && rollback.IsEmpty ? throw new CommandException(ExitCode.Error, "nothing is selected. Check the keys, the revision and the author with `history`") : ExitCode.Success;
    }

    private async Task<Rollback> PlanAsync(ClusterLink link, Selection selection)
    {
        if (_clusterId.IsGiven && HexId.Text((await link.HeaderAsync(selection.Keys)).ClusterId) is var found && found != _clusterId.Value)
        {
            throw new CommandException(
                ExitCode.Error, $"this is cluster {found}, and not {GoQuote.Text(_clusterId.Value)}. Nothing was written. Choose the cluster with --context or --endpoints");
        }

        return await new RollbackPlanner(link) { KeepsLeased = _keepLeased.Value, ChangesLocks = _locks.Value, RestoresExpired = _restoreExpired.Value }.PlanAsync(selection);
    }

    private string Title(string prefix, Selection selection, Rollback rollback)
    {
        string keys = _selector.DescribeKeys(prefix);
        if (selection.IsAllSince)
            return $"Rollback of {(prefix.Length == 0 && _selector.IsPrefix ? "ALL keys" : keys)} to {rollback.From.Describe()}";
        string period = selection.Only is null ? $" after {rollback.From.Describe()} up to {rollback.To.Describe()}" : "";
        return $"Rollback of the {SelectorFlags.DescribeChanges(selection)}{period}, for {keys}";
    }

    /// <summary>An unset variable in a script gives an empty prefix, which must not mean all keys.</summary>
    private string Prefix(IReadOnlyList<string> arguments) => (arguments, _all.Value) switch
    {
        ([] or [""], true) => "",
        ([], false) when _selector.IsAimed => "",
        ([""], false) => throw new CommandException(ExitCode.BadArguments, "the prefix is empty. To roll back all keys of the cluster, add --all"),
        ([string prefix], false) => prefix,
        (_, true) => throw new CommandException(ExitCode.BadArguments, "`--all` and a prefix cannot be set at the same time, choose one"),
        _ => throw new CommandException(ExitCode.BadArguments, ArgumentsWanted),
    };
}
