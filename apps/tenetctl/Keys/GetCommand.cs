using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Past.Moments;
using Tenet.Client.Past.Selecting;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Output;
using Tenet.Ctl.Times;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Ctl.Keys;

/// <summary><c>get</c>, as a command and as a line of a transaction.</summary>
internal static class GetCommand
{
    public static Command Create(GlobalFlags globals)
    {
        Command command = new("get [options] <key> [range_end]", "Gets the key or a range of keys")
        {
            Group = CommandGroups.KeyValue,
            Example = "tenetctl get /app/name\ntenetctl get /app/ --prefix --keys-only\ntenetctl get /app/name --at 10m",
        };
        GetFlags flags = new(command.Flags);
        Flag<string> at = command.Flags.Text("at", "", "Get the keys as they were at a time, such as 10m or 2026-12-24T18:00:00Z");
        command.Run = async invocation =>
        {
            RangeRequest request = Request(flags, invocation.Arguments);
            PastMoment? moment = PastCalls.MomentOf(at, flags.Revision);
            await using Session session = await Session.OpenAsync(globals, invocation, isForOneMember: request.Serializable);
            using RangeAnswer answer = new();
            bool isArchived = moment is not null && await GoBackAsync(session, request, moment, answer);
            if (!isArchived)
                await (flags.Stream.Value ? StreamedAsync(session, request, answer) : session.CallAsync(KvMethods.Range with { ResponseCodec = answer }, request));
            if (flags.CountOnly.Value && session.Display.Format != OutputFormat.Fields)
                throw new CommandException(ExitCode.BadArguments, "--count-only is only for `--write-out=fields`");
            if (flags.PrintValueOnly.Value && session.Display.Format != OutputFormat.Simple)
                throw new CommandException(ExitCode.BadArguments, "print-value-only is only for `--write-out=simple`");
            session.Display.ValuesOnly = flags.PrintValueOnly.Value;
            session.Display.Show(KeyReports.Collected(answer));
            return ExitCode.Success;
        };
        return command;
    }

    /// <summary>Creates the request from arguments and flags.</summary>
    /// <exception cref="CommandException">The arguments or flags are invalid.</exception>
    public static RangeRequest Request(GetFlags flags, IReadOnlyList<string> arguments)
    {
        if (arguments.Count == 0)
            throw new CommandException(ExitCode.BadArguments, "get command needs one argument as key and an optional argument as range_end");
        KeyRanges.CheckFlags(flags.Prefix.Value, flags.FromKey.Value);
        if (flags.KeysOnly.Value && flags.CountOnly.Value)
            throw new CommandException(ExitCode.BadArguments, "`--keys-only` and `--count-only` cannot be set at the same time, choose one");
        bool serializable = Consistency.IsSerializable(flags.Consistency.Value);
        (Google.Protobuf.ByteString key, Google.Protobuf.ByteString end) = KeyRanges.Of(arguments, flags.Prefix.Value, flags.FromKey.Value);
        RangeRequest request = new()
        {
            Key = key,
            RangeEnd = end,
            Serializable = serializable,
            Limit = flags.Limit.Value,
            Revision = Math.Max(0, flags.Revision.Value),
            SortOrder = Order(flags.Order.Value),
            SortTarget = Target(flags.SortBy.Value),
            KeysOnly = flags.KeysOnly.Value,
            CountOnly = flags.CountOnly.Value,
            MinCreateRevision = Math.Max(0, flags.MinCreateRevision.Value),
            MaxCreateRevision = Math.Max(0, flags.MaxCreateRevision.Value),
            MinModRevision = Math.Max(0, flags.MinModRevision.Value),
            MaxModRevision = Math.Max(0, flags.MaxModRevision.Value),
        };
        // Without an order, etcd applies the limit before it sorts. That is right and cheap only for the order of keys.
        if (request.SortOrder != RangeRequest.Types.SortOrder.Descend)
            request.SortOrder = request.SortTarget == RangeRequest.Types.SortTarget.Key ? RangeRequest.Types.SortOrder.None : RangeRequest.Types.SortOrder.Ascend;
        CheckRevisions("Create", flags.MinCreateRevision.Value, flags.MaxCreateRevision.Value);
        CheckRevisions("Mod", flags.MinModRevision.Value, flags.MaxModRevision.Value);
        return request;
    }

    /// <summary>Puts the moment's revision into the request. If that is compacted, it fills the answer from the archive and returns true.</summary>
    private static async Task<bool> GoBackAsync(Session session, RangeRequest request, PastMoment moment, RangeAnswer answer)
    {
        KeySelector keys = new(new KeySpan(request.Key, request.RangeEnd));
        request.Revision = (await session.AnnounceAsync(keys, moment, request.Serializable)).Revision;
        return await session.ReadPastAsync(link => PastRange.TryFromArchiveAsync(link, keys, request, answer), request.Serializable);
    }

    private static async Task StreamedAsync(Session session, RangeRequest request, RangeAnswer answer)
    {
        try
        {
            await foreach (RangeStreamResponse part in session.Calls.ServerStreamAsync(KvMethods.RangeStream, request, session.Bounded, session.Cancellation))
                answer.Add(part.RangeResponse);
        }
        catch (CallException exception)
        {
            throw session.ToCommandException(exception);
        }
    }

    private static RangeRequest.Types.SortOrder Order(string text) => text.ToUpperInvariant() switch
    {
        "ASCEND" => RangeRequest.Types.SortOrder.Ascend,
        "DESCEND" => RangeRequest.Types.SortOrder.Descend,
        "" => RangeRequest.Types.SortOrder.None,
        _ => throw new CommandException(ExitCode.BadFeature, $"bad sort order {text}"),
    };

    private static RangeRequest.Types.SortTarget Target(string text) => text.ToUpperInvariant() switch
    {
        "CREATE" => RangeRequest.Types.SortTarget.Create,
        "KEY" or "" => RangeRequest.Types.SortTarget.Key,
        "MODIFY" => RangeRequest.Types.SortTarget.Mod,
        "VALUE" => RangeRequest.Types.SortTarget.Value,
        "VERSION" => RangeRequest.Types.SortTarget.Version,
        _ => throw new CommandException(ExitCode.BadFeature, $"bad sort target {text}"),
    };

    private static void CheckRevisions(string kind, long least, long most)
    {
        if (most > 0 && least > most)
            throw new CommandException(ExitCode.BadFeature, $"getMin{kind}Rev(={least}) > getMax{kind}Rev(={most})");
    }
}
