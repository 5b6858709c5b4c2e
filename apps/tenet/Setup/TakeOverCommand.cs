using Tenet.App.Machines;
using Tenet.CommandLine;
using Tenet.Hosting;
using Tenet.Offline.Commands;

namespace Tenet.App.Setup;

/// <summary><c>tenet take-over</c>.</summary>
internal sealed class TakeOverCommand(FlagSet flags, MemberRunner runMember)
{
    private readonly SetupFlags _setup = new(flags, isSetUp: true);

    public static Command Create(MemberRunner runMember)
    {
        Command command = new("take-over [-- <flags of the standby>]", "Makes the standby on this machine a cluster, after the loss of the main site")
        {
            Description = """
                Makes the standby on this machine a cluster of its own, after the loss of the main site, and starts it.

                It says up to which time the standby has the data, and refuses while a quorum answers. A main site that is only cut off goes on
                serving: stop it first. The revision jumps by a billion, so that watchers notice. The command can be repeated.

                After tenet join it needs no flags, and restarts tenet.service. Otherwise stop the standby, and give its flags or its
                --config-file after two dashes, or its ETCD_ variables.
                """,
            Example = "tenet take-over",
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
        TakeOver takeOver = new(options, invocation);
        if (await takeOver.IsNeededAsync())
            await takeOver.RunAsync();
        return _setup.Starts ? await runMember(arguments) : ExitCode.Success;
    }

    private async Task<int> OnMachineAsync(Invocation invocation)
    {
        using Installation installation = new(_setup);
        if (!installation.IsConfigured)
            throw new IOException($"{installation.ConfigurationPath} is missing, so this machine is no standby");
        installation.Open(OwnAddress.Find);
        TakeOver takeOver = new(installation.Machine.Options, invocation);
        if (await takeOver.IsNeededAsync())
            await installation.ChangeAsync(takeOver.RunAsync);
        return await new FirstStart(installation, _setup, invocation, runMember).RunAsync("To add machines, get a token with 'tenetctl token create'.\n");
    }
}
