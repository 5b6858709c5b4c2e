using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Processes;
using Tenet.Protocol.Errors;

namespace Tenet.Ctl.Mirroring;

/// <summary><c>make-mirror</c>: copies all keys, then every change, until it is stopped.</summary>
internal static class MakeMirrorCommand
{
    public static Command Create(GlobalFlags globals)
    {
        Command command = new("make-mirror [options] <destination>", "Copies keys to another cluster, and keeps them up to date")
        {
            ArgumentsWanted = "make-mirror takes one destination argument",
            Group = CommandGroups.Copies,
            Example = "tenetctl make-mirror --prefix /app/ 10.0.1.1:2379",
        };
        MirrorFlags flags = new(command.Flags);
        command.Run = async invocation =>
        {
            invocation.RequireArgument();
            if (flags.NoDestinationPrefix.Value && flags.DestinationPrefix.Value.Length > 0)
                throw new CommandException(ExitCode.BadArguments, "`--dest-prefix` and `--no-dest-prefix` cannot be set at the same time, choose one");
            // The destination may need them, even if the source does not.
            TlsFiles.MaySkipSystemCas = false;
            await using Session session = await Session.OpenAsync(globals, invocation);
            await using TenetClient destination = session.ClientFor(
                invocation.Arguments[0],
                new(flags.Cert.Value, flags.Key.Value, flags.CaCert.Value, SkipVerify: false, flags.InsecureTransport.Value),
                UserFlags.Of(flags.User.Value, flags.Password.Value, "Destination Password: ", session.Console));
            ProcessSignals.Register();
            try
            {
                await new Mirror(session, destination, flags).RunAsync();
            }
            catch (CallException exception)
            {
                throw session.ToCommandException(exception);
            }
            catch (HistoryChangedException exception)
            {
                throw new CommandException(ExitCode.Error, $"{exception.Change}; empty the destination and start the mirror again", exception);
            }
            catch (CompactedException exception)
            {
                throw new CommandException(ExitCode.Error, EtcdErrors.Compacted.Message, exception);
            }

            return ExitCode.Success;
        };
        return command;
    }
}
