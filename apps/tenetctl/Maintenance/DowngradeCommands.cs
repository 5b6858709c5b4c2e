using Tenet.Client.Calls.Methods;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using static Tenet.Protocol.Etcdserverpb.DowngradeRequest.Types;

namespace Tenet.Ctl.Maintenance;

/// <summary><c>downgrade</c> and its sub-commands.</summary>
internal static class DowngradeCommands
{
    public static Command Create(GlobalFlags globals) => new Command("downgrade <TARGET_VERSION>", "Lowers the cluster version")
    {
        Group = CommandGroups.Cluster,
    }.Add(
        Make(globals, "validate <TARGET_VERSION>", "Validate downgrade capability before starting downgrade", DowngradeAction.Validate, takesTarget: true),
        Make(globals, "enable <TARGET_VERSION>", "Start a downgrade action to cluster", DowngradeAction.Enable, takesTarget: true),
        Make(globals, "cancel", "Cancel the ongoing downgrade action to cluster", DowngradeAction.Cancel, takesTarget: false));

    private static Command Make(GlobalFlags globals, string use, string summary, DowngradeAction action, bool takesTarget)
    {
        Command command = new(use, summary)
        {
            ArgumentsWanted = takesTarget ? "too many arguments" : null,
            Example = $"tenetctl downgrade {use.Replace("<TARGET_VERSION>", "3.5", StringComparison.Ordinal)}",
        };
        command.Run = async invocation =>
        {
            DowngradeRequest request = new() { Action = action, Version = takesTarget ? Target(invocation.Arguments) : "" };
            await using Session session = await Session.OpenAsync(globals, invocation);
            DowngradeResponse response = await SendAsync(session, request);
            session.Display.Show(new()
            {
                Message = response,
                Simple = writer => writer.Line($"Downgrade {command.Name} success, cluster version {writer.Name(response.Version)}"),
            });
            return ExitCode.Success;
        };
        return command;
    }

    private static async Task<DowngradeResponse> SendAsync(Session session, DowngradeRequest request)
    {
        try
        {
            return await session.CallAsync(MaintenanceMethods.Downgrade, request);
        }
        catch (CommandException refusal) when (refusal.Message == EtcdErrors.InvalidDowngradeTargetVersion.Message)
        {
            // The last line stays etcdctl's.
            session.Console.Error.Line("The target must be one minor version below the cluster version, which a member's /version shows. From 3.7, go to 3.6 first. Tenet does not go below 3.5.");
            throw;
        }
    }

    private static string Target(IReadOnlyList<string> arguments) => arguments switch
    {
        [] => throw new CommandException(ExitCode.BadArguments, "TARGET_VERSION not provided"),
        [""] => throw new CommandException(ExitCode.BadArguments, "target version not provided"),
        _ => arguments[0],
    };
}
