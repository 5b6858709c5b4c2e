using Tenet.App.Machines;
using Tenet.CommandLine;
using Tenet.Hosting;
using Tenet.Offline.Commands;

namespace Tenet.App.Setup;

/// <summary><c>tenet take-over</c>.</summary>
internal sealed class TakeOverCommand(FlagSet flags, MemberRunner runMember)
{
    private readonly SetupFlags _setup = new(flags, isSetUp: true);
    private readonly Flag<bool> _dryRun = flags.Switch("dry-run", false, "say what a take-over would keep and lose, and change nothing. The standby may run");
    private readonly Flag<bool> _acceptLoss = flags.Switch("accept-loss", false, "take over even if a restore from the archive would lose less, or the main site still writes there");

    public static Command Create(MemberRunner runMember)
    {
        Command command = new("take-over [-- <flags of the standby>]", "Makes the standby on this machine a cluster, after the loss of the main site")
        {
            ArgumentsMax = Command.AnyNumber,
            Description = """
                Makes the standby on this machine a cluster of its own, after the loss of the main site, and starts it.

                It says up to which time the standby has the data, adds the later writes that the archive has, and refuses while a quorum
                answers. A main site that is only cut off goes on serving: stop it first. The revision jumps far ahead, so that watchers notice.
                The command can be repeated.

                After tenet join it needs no flags, and restarts tenet.service. Otherwise stop the standby, and give its flags or its
                --config-file after two dashes, or its ETCD_ variables.
                """,
            Example = "tenet take-over --dry-run\ntenet take-over",
            Group = CommandGroups.Machines,
        };
        command.Run = new TakeOverCommand(command.Flags, runMember).RunAsync;
        return command;
    }

    private async Task<int> RunAsync(Invocation invocation)
    {
        if (invocation.Arguments.Count == 0 && Directory.Exists(Path.Combine(_setup.Directory, MachineLayout.Pki)))
            return await OnMachineAsync(invocation);
        string[] arguments = [.. invocation.Arguments];
        TenetOptions options = Launcher.OptionsOf(arguments, OfflineCommands.Log(invocation));
        if (options.Machine is Machine)
            throw new CommandException(ExitCode.BadArguments, "'tenet join' has set this standby up: give none of its flags, and --dir if it has one");
        TakeOver takeOver = new(options, invocation) { AcceptsLoss = _acceptLoss.Value };
        await RunAsync(takeOver, static step => step(), static step => step(), static () => { });
        return _setup.Starts && !_dryRun.Value ? await runMember(arguments) : ExitCode.Success;
    }

    private async Task<int> OnMachineAsync(Invocation invocation)
    {
        using Installation installation = new(_setup);
        TakeOver takeOver = new(installation.OpenExisting().Options, invocation) { AcceptsLoss = _acceptLoss.Value, ChangesUser = installation.Service is not null };
        await RunAsync(takeOver, installation.AsMemberAsync, installation.ChangeAsync, installation.Service is null ? static () => { } : SystemdService.Start);
        if (_dryRun.Value)
            return ExitCode.Success;
        return await new FirstStart(installation, _setup, invocation, runMember).RunAsync("To add machines, get a token with 'tenetctl token create'.\n");
    }

    /// <param name="takeOver">The take-over.</param>
    /// <param name="asMember">Runs a step as the member's user.</param>
    /// <param name="stopped">Does so after it has stopped the service.</param>
    /// <param name="start">Starts the service.</param>
    private async Task RunAsync(TakeOver takeOver, Func<Func<Task>, Task> asMember, Func<Func<Task>, Task> stopped, Action start)
    {
        if (_dryRun.Value)
        {
            await asMember(takeOver.PreviewAsync);
            return;
        }

        Func<Task>? rest = null;
        bool wasKilled = false;
        try
        {
            await asMember(async () =>
            {
                wasKilled = takeOver.CleanUp();
                rest = await takeOver.DecideAsync();
            });
            if (rest is not null)
                await stopped(rest);
        }
        catch
        {
            // This run or the killed one has stopped a standby whose files are as they were.
            if ((rest is not null || wasKilled) && !takeOver.IsHalfDone)
                start();
            throw;
        }
    }
}
