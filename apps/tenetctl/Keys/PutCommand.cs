using Google.Protobuf;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Times;
using Tenet.Foundation.Text;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Ctl.Keys;

/// <summary><c>put</c>, as a command and as a line of a transaction.</summary>
internal static class PutCommand
{
    private const string ArgumentsWanted = "put command needs 1 argument and input from stdin or 2 arguments";

    public static Command Create(GlobalFlags globals)
    {
        Command command = new("put [options] <key> <value> (<value> can also be given from stdin)", "Puts the given key into the store")
        {
            Group = CommandGroups.KeyValue,
            Description = """
                Puts the given key into the store.

                A value that begins with '-' would be taken for a flag; '--' ends the flags:

                  $ put <key> -- <value>
                  $ put -- <key> <value>

                Without <value>, and without '--ignore-value', the value is what standard input holds:

                  $ put <key> < file
                """,
            Example = "tenetctl put /app/name shop\ntenetctl put /app/maintenance on --ttl 30m\ntenetctl put /app/logo < logo.png",
        };
        PutFlags flags = new(command.Flags);
        Flag<string> ttl = command.Flags.Text("ttl", "", "delete the key after this time, such as 30s or 2h. It gets a lease of its own");
        command.Run = async invocation =>
        {
            TimeSpan? timeToLive = TimeToLiveOf(ttl, flags);
            PutRequest request = Request(flags, invocation.Arguments, () => invocation.Console.In.ReadAll(globals.InputBytesMax) ?? throw GlobalFlags.InputTooLong());
            await using Session session = await Session.OpenAsync(globals, invocation);
            session.Display.Show(KeyReports.Put(await SendAsync(session, request, timeToLive)));
            return ExitCode.Success;
        };
        return command;
    }

    /// <summary>Creates the request from arguments and flags.</summary>
    /// <exception cref="CommandException">The arguments or flags are invalid.</exception>
    public static PutRequest Request(PutFlags flags, IReadOnlyList<string> arguments, Func<byte[]> input)
    {
        if (arguments.Count == 0)
            throw new CommandException(ExitCode.BadArguments, ArgumentsWanted);
        if (flags.IgnoreValue.Value && arguments.Count > 1)
            throw new CommandException(ExitCode.BadArguments, "put command needs only 1 argument when 'ignore-value' is set");
        PutRequest request = new()
        {
            Key = Bytes.Of(arguments[0]),
            PrevKv = flags.PreviousPair.Value,
            IgnoreValue = flags.IgnoreValue.Value,
            IgnoreLease = flags.IgnoreLease.Value,
        };
        if (!flags.IgnoreValue.Value)
            request.Value = arguments.Count > 1 ? Bytes.Of(arguments[1]) : FromInput(input);
        request.Lease = LeaseText.Parse(flags.Lease.Value);
        return request;
    }

    /// <summary>A bare number is seconds, as for <c>lease grant</c> and <c>lock --ttl</c>.</summary>
    private static TimeSpan? TimeToLiveOf(Flag<string> ttl, PutFlags flags)
    {
        if (!ttl.IsGiven)
            return null;
        PastCalls.RequireOne(ttl, flags.Lease);
        PastCalls.RequireOne(ttl, flags.IgnoreLease);
        string text = ttl.Value.All(char.IsAsciiDigit) ? ttl.Value + "s" : ttl.Value;
        return DurationText.TryParse(text, out TimeSpan time, out _) && time > TimeSpan.Zero
            ? time
            : throw new CommandException(ExitCode.BadArguments, $"--ttl must be a time above zero, such as 30s or 2h, and not {GoQuote.Text(ttl.Value)}");
    }

    private static async Task<PutResponse> SendAsync(Session session, PutRequest request, TimeSpan? timeToLive)
    {
        if (timeToLive is not { } time)
            return await session.CallAsync(KvMethods.Put, request);
        try
        {
            return await ExpiringPut.SendAsync(session.Calls, request, time, session.Bounded, session.Cancellation);
        }
        catch (CallException failure)
        {
            throw session.ToCommandException(failure);
        }
    }

    private static ByteString FromInput(Func<byte[]> input) =>
        input() is { Length: > 0 } value ? UnsafeByteOperations.UnsafeWrap(value) : throw new CommandException(ExitCode.BadArguments, ArgumentsWanted);
}
