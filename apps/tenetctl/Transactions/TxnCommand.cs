using Tenet.Client.Calls.Methods;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Keys;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Ctl.Transactions;

/// <summary><c>txn</c>: reads conditions and requests from standard input, in blocks that end with an empty line.</summary>
internal static class TxnCommand
{
    /// <summary>A short line counts as this long, because its request takes more memory than its text.</summary>
    private const int LineBytesMin = 128;

    public static Command Create(GlobalFlags globals)
    {
        Command command = new("txn [options]", "Runs several requests as one transaction, under conditions")
        {
            ArgumentsWanted = "txn command does not accept argument",
            Group = CommandGroups.KeyValue,
            Description = """
                Reads a transaction from standard input and carries it out as one.

                It has three blocks, each ended by an empty line: the conditions, the requests if all of them hold, and the requests if not.

                  mod("key1") > "0"

                  put key1 "overwritten"

                  put key1 "created"
                  put key2 "some extra key"

                A condition is target("key") operator "value", with a target of ver, create, mod, val or lease and an operator of =, !=, < or >.
                """,
            Example = "tenetctl txn --interactive\ntenetctl txn < transaction.txt",
        };
        Flag<bool> interactive = command.Flags.Switch("interactive", 'i', false, "Input transaction in interactive mode");
        command.Run = async invocation =>
        {
            await using Session session = await Session.OpenAsync(globals, invocation);
            TxnRequest request = await ReadAsync(invocation, interactive.Value, globals.InputBytesMax);
            session.Display.Show(KeyReports.Txn(await session.CallAsync(KvMethods.Txn, request)));
            return ExitCode.Success;
        };
        return command;
    }

    private static async Task<TxnRequest> ReadAsync(Invocation invocation, bool prompts, int bytesLeft)
    {
        TxnRequest request = new();
        Prompt("compares:");
        foreach (string line in Block())
            request.Compare.Add(ConditionLine.Parse(line));
        Prompt("success requests (get, put, del):");
        foreach (string line in Block())
            request.Success.Add(await RequestLine.ParseAsync(line, invocation));
        Prompt("failure requests (get, put, del):");
        foreach (string line in Block())
            request.Failure.Add(await RequestLine.ParseAsync(line, invocation));
        if (!invocation.Console.InputIsTerminal && (invocation.Console.In.ReadAll(Math.Max(0, bytesLeft)) ?? throw GlobalFlags.InputTooLong()).AsSpan().ContainsAnyExcept(" \t\r\n"u8))
            throw new CommandException(ExitCode.InvalidInput, "the input goes on after the third block, and nothing was sent. Each empty line ends a block, so look for one too many");
        return request;

        void Prompt(string text)
        {
            if (!prompts)
                return;
            invocation.Console.Out.Line(text);
            invocation.Console.Out.Flush();
        }

        // The lines up to the next empty one. Errors in a line are reported before the next one is read.
        IEnumerable<string> Block()
        {
            while (true)
            {
                string line = invocation.Console.In.ReadLine(bytesLeft, out bool ended) ?? throw GlobalFlags.InputTooLong();
                if (ended)
                    throw new CommandException(ExitCode.InvalidInput, "EOF");
                bytesLeft -= Math.Max(line.Length, LineBytesMin);
                line = line.Trim();
                if (line.Length == 0)
                    yield break;
                yield return line;
            }
        }
    }
}
