using Google.Protobuf;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Output;
using Tenet.Ctl.Processes;
using Tenet.Ctl.Usage;

namespace Tenet.Ctl.Keys;

/// <summary><c>ls</c></summary>
internal static class ListCommand
{
    public static Command Create(GlobalFlags globals) => new("ls [prefix]", "Lists one level of keys, as if slashes made folders")
    {
        Group = CommandGroups.KeyValue,
        YieldsAbbreviations = true,
        Description = """
            Lists one level of keys, as if slashes made folders. A name that ends with / stands for all keys below it. etcdctl does not have this command.

            `ls /app` lists the folder /app/ if there is one, and else the names that begin with /app. It skips what is in deeper folders, so its
            time depends on the lines that it prints.
            """,
        Example = "tenetctl ls\ntenetctl ls /app/",
        Run = async invocation =>
        {
            await using Session session = await Session.OpenAsync(globals, invocation);
            session.Display.RequireOwnFormat();
            session.WritesWarnings = false;
            BrokenPipe.EndsProcess(session.Console);
            IAsyncEnumerable<Entry> entries = ListAsync(session, Bytes.Of(invocation.Arguments is [var prefix] ? prefix : ""));
            await (session.Display.Format == OutputFormat.Json ? WriteJsonAsync(entries, session.Console.Out) : WriteTextAsync(entries, session));
            return ExitCode.Success;
        },
    };

    private static async IAsyncEnumerable<Entry> ListAsync(Session session, ByteString prefix)
    {
        ByteString[] tries = prefix.Span is [] or [.., (byte)'/'] ? [prefix] : [ByteString.CopyFrom([.. prefix.Span, (byte)'/']), prefix];
        foreach (ByteString tried in tries)
        {
            bool hasAny = false;
            await foreach ((ByteString name, bool isFolder) in KeyLevel.ReadAsync(session, tried))
            {
                hasAny = true;
                yield return new(name, isFolder);
            }

            if (hasAny)
                yield break;
        }
    }

    private static async Task WriteTextAsync(IAsyncEnumerable<Entry> entries, Session session)
    {
        await foreach (Entry entry in entries)
            session.Console.Out.Line(session.Display.IsHex ? GoQuote.Hex(entry.Name.Span) : PrintedText.Name(entry.Name.Span));
    }

    private static async Task WriteJsonAsync(IAsyncEnumerable<Entry> entries, OutputWriter output)
    {
        bool isFirst = true;
        await foreach (Entry entry in entries)
        {
            output.Write(isFirst ? "[" : ",");
            output.Write(new GoJsonWriter().BeginObject().Name("key").Bytes(entry.Name.Span).Name("folder").Truth(entry.IsFolder).EndObject().ToString());
            isFirst = false;
        }

        output.Line(isFirst ? "[]" : "]");
    }

    private readonly record struct Entry(ByteString Name, bool IsFolder);
}
