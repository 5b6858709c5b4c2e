using Google.Protobuf;
using Tenet.Client.Calls.Methods;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Ctl.Keys;

/// <summary><c>del</c>, as a command and as a line of a transaction.</summary>
internal static class DeleteCommand
{
    private const string ArgumentsWanted = "del command needs one argument as key and an optional argument as range_end";

    private static readonly TimeSpan TimeToThinkAgain = TimeSpan.FromSeconds(2);

    public static Command Create(GlobalFlags globals)
    {
        Command command = new("del [options] <key> [range_end]", "Removes the specified key or range of keys [key, range_end)")
        {
            ArgumentsWanted = ArgumentsWanted,
            Group = CommandGroups.KeyValue,
            Description = """
                Removes the specified key or range of keys [key, range_end).

                --in-parts deletes a range of any size in several revisions, and needs permission to read it. Keys that are created meanwhile may
                remain. --command-timeout applies to each call, and its default is 5m for as long as a member answers.

                If the member has no space to record a part, --in-parts compacts the history of all keys at the current revision, and says so.
                After that, only a backup can undo earlier changes.
                """,
            Example = "tenetctl del /app/name\ntenetctl del /jobs/done/ --prefix",
        };
        DeleteFlags flags = new(command.Flags);
        Flag<bool> inParts = command.Flags.Switch("in-parts", false, "delete in parts that fit the member, not atomically; compacts the history if the member needs that");
        command.Run = async invocation =>
        {
            if (inParts.Value && flags.PreviousPairs.Value)
                throw new CommandException(ExitCode.BadArguments, "`--in-parts` and `--prev-kv` cannot be set at the same time, choose one");
            DeleteRangeRequest request = await RequestAsync(flags, invocation.Arguments, invocation);
            await using Session session = await Session.OpenAsync(globals, invocation);
            DeleteRangeResponse response = inParts.Value
                ? await new DeletionInParts(session, new(session, globals), new(request.Key, request.RangeEnd)).RunAsync()
                : await session.CallAsync(KvMethods.DeleteRange, request);
            session.Display.Show(KeyReports.Delete(response));
            return ExitCode.Success;
        };
        return command;
    }

    /// <summary>
    /// Creates the request from arguments and flags. A range without the confirming flag causes a warning and can be interrupted.
    /// </summary>
    /// <exception cref="CommandException">The arguments or flags are invalid.</exception>
    public static async Task<DeleteRangeRequest> RequestAsync(DeleteFlags flags, IReadOnlyList<string> arguments, Invocation invocation)
    {
        if (arguments.Count == 0)
            throw new CommandException(ExitCode.BadArguments, ArgumentsWanted);
        KeyRanges.CheckFlags(flags.Prefix.Value, flags.FromKey.Value);
        (ByteString key, ByteString end) = KeyRanges.Of(arguments, flags.Prefix.Value, flags.FromKey.Value);
        if (arguments.Count > 1 && !flags.Range.Value)
        {
            invocation.Console.Error.Line($"Warning: Keys between {GoQuote.Text(arguments[0])} and {GoQuote.Text(arguments[1])} will be deleted. "
                + "Please interrupt the command within next 2 seconds to cancel. You can provide `--range` flag to avoid the delay.");
            invocation.Console.Error.Flush();
            await Task.Delay(TimeToThinkAgain, invocation.Cancellation);
        }

        return new() { Key = key, RangeEnd = end, PrevKv = flags.PreviousPairs.Value };
    }
}
