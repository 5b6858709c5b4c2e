using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;

namespace Tenet.Ctl.Keys;

/// <summary><c>compaction</c></summary>
internal static class CompactionCommand
{
    public static Command Create(GlobalFlags globals)
    {
        Command command = new("compaction [options] <revision>", "Removes the history before a revision")
        {
            ArgumentsWanted = "compaction command needs 1 argument",
            Group = CommandGroups.Space,
            Description = "Compacts the event history in etcd. The revision `now` stands for the current one. With it, the default of --command-timeout is 5m.",
            Example = "tenetctl compaction 4711",
        };
        Flag<bool> physical = command.Flags.Switch("physical", false, "'true' to wait for compaction to physically remove all old revisions");
        command.Run = async invocation =>
        {
            bool isNow = invocation.RequireArgument() == "now";
            if (!GoParse.TrySigned(invocation.Arguments[0], 10, out long revision, out string problem) && !isNow)
                throw new CommandException(ExitCode.Error, problem);
            await using Session session = await Session.OpenAsync(globals, invocation);
            if (isNow)
                revision = await CompactNowAsync(session, new(session, globals), physical.Value);
            else
                await session.CallAsync(KvMethods.Compact, new() { Revision = revision, Physical = physical.Value });
            invocation.Console.Out.Line($"compacted revision {revision}");
            return ExitCode.Success;
        };
        return command;
    }

    /// <summary>Errors and <c>usage</c> advise this command, so it must work as printed: on a large database, and a second time.</summary>
    private static async Task<long> CompactNowAsync(Session session, BulkCalls calls, bool isPhysical)
    {
        long revision = (await session.CallAsync(KvMethods.Range, new() { Key = KeyRanges.Zero, CountOnly = true })).Header.Revision;
        session.WritesWarnings = false;
        try
        {
            await calls.WhileReachableAsync(calls.CallAsync(KvMethods.Compact, new() { Revision = revision, Physical = isPhysical }));
        }
        catch (RevisionCompactedException)
        {
            session.Console.Error.Line("This revision was already compacted. That compaction may still be freeing space.");
        }
        catch (CallException failure)
        {
            throw session.ToCommandException(failure);
        }

        return revision;
    }
}
