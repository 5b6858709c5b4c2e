using System.Security.Cryptography;
using Tenet.CommandLine;
using Tenet.Foundation.Certificates;
using Tenet.Hosting.Settings;
using Tenet.Server;

namespace Tenet.App.Setup;

/// <summary>Runs a member with these arguments until it stops, and gives the exit code.</summary>
internal delegate Task<int> MemberRunner(string[] arguments);

/// <summary>The commands for machines, such as <c>init</c> and <c>join</c>.</summary>
internal static class SetupCommands
{
    public static bool Has(IReadOnlyList<string> arguments) => arguments is ["init" or "join" or "take-over" or "give-up" or "overrule" or "reset", ..];

    public static Command[] Create(MemberRunner runMember) =>
    [
        Guarded(InitCommand.Create(runMember)),
        Guarded(JoinCommand.Create(runMember)),
        Guarded(TakeOverCommand.Create(runMember), needsTls: false),
        Guarded(GiveUpCommand.Create()),
        Guarded(OverruleCommand.Create(runMember)),
        Guarded(ResetCommand.Create()),
    ];

    private static Command Guarded(Command command, bool needsTls = true)
    {
        Func<Invocation, Task<int>> run = command.Run!;
        command.Run = async invocation =>
        {
            try
            {
                if (needsTls)
                    OpenSsl.Require("TLS");
                return await run(invocation);
            }
            catch (OperationCanceledException)
            {
                throw new Refusal.Interrupted().ToException();
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or CryptographicException or FlagsRefusedException or MemberStartException
                or TrustException)
            {
                throw new CommandException(ExitCode.Error, failure.Message, failure);
            }
        };
        return command;
    }
}
