using Tenet.Client.Past.Moments;
using Tenet.CommandLine;
using Tenet.Ctl.Keys;
using Tenet.Ctl.Times;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Ctl.Watching;

/// <summary>A watch request, and the command to run for each event; empty for none.</summary>
internal sealed record WatchOrder(WatchCreateRequest Request, IReadOnlyList<string> Command)
{
    private const string BadNumber = "bad number of arguments";

    /// <summary>The changes after this state come first. Null if the request has its start.</summary>
    public PastMoment? Since { get; private init; }

    /// <summary>Creates the request from arguments, or from variables instead.</summary>
    /// <exception cref="CommandException">There are too few arguments, or they contradict the variables or flags.</exception>
    public static WatchOrder Of(WatchFlags flags, ParsedArguments words, WatchVariables variables)
    {
        IReadOnlyList<string> keys = words.Arguments;
        IReadOnlyList<string> command = [];
        if (words.BeforeDash is { } before)
        {
            command = [.. keys.Skip(before)];
            keys = [.. keys.Take(before)];
            if (command.Count == 0)
                throw Refused($"{BadNumber} (found separator --, but no commands)");
        }

        if (variables.Key.Length > 0)
        {
            if (keys.Count > 0)
                throw Refused($"{BadNumber} (found conflicting environment key)");
            keys = variables.RangeEnd.Length > 0 ? [variables.Key, variables.RangeEnd] : [variables.Key];
        }

        if (keys.Count == 0)
            throw Refused(BadNumber);
        if (keys.Count > 2)
            throw Refused($"{BadNumber} (watch takes a key and a range end; put -- before a command)");
        if (keys.Count == 2 && flags.Prefix.Value)
            throw Refused("`range_end` and `--prefix` are mutually exclusive");
        (Google.Protobuf.ByteString key, Google.Protobuf.ByteString end) = KeyRanges.Of(keys, flags.Prefix.Value, false);
        return new(
            new()
            {
                Key = key,
                RangeEnd = end,
                StartRevision = flags.Revision.Value,
                PrevKv = flags.PreviousPairs.Value,
                ProgressNotify = flags.ProgressNotify.Value,
            },
            command)
        { Since = PastCalls.MomentOf(flags.Since, flags.Revision) };
    }

    private static CommandException Refused(string why) => new(ExitCode.BadArguments, why);
}
