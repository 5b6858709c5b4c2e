using Google.Protobuf;
using Tenet.CommandLine;

namespace Tenet.Ctl.Output;

/// <summary>Prints results in the requested format.</summary>
internal sealed class Display(OutputFormat format, bool isHex, OutputWriter output, bool isTerminal = false)
{
    private bool _textIsTable;

    public OutputFormat Format { get; } = format;

    public bool IsHex { get; } = isHex;

    /// <summary>True to print only values in the simple format.</summary>
    public bool ValuesOnly { get; set; }

    /// <summary>
    /// Tenet's own commands have text, tables and JSON, and check that before they change anything. A result without a <see cref="Report.Table"/> then
    /// answers <c>-w table</c> with its text, in which its tables are laid out already.
    /// </summary>
    /// <exception cref="CommandException">The format is another one.</exception>
    public void RequireOwnFormat()
    {
        if (Format is not (OutputFormat.Simple or OutputFormat.Table or OutputFormat.Json))
            throw OutputFormats.Unsupported(Format);
        _textIsTable = true;
    }

    /// <summary>Gets a name or a key as it is printed. Scripts get its bytes. A terminal would obey its control characters, so it gets them escaped.</summary>
    public string Name(string name) => isTerminal ? TerminalText.Name(name) : name;

    /// <summary>Prints a result and flushes the output, because a reader may wait for it.</summary>
    /// <exception cref="CommandException">The result does not support the format.</exception>
    public void Show(Report report)
    {
        switch (Format)
        {
            case OutputFormat.Simple:
            case OutputFormat.Table when _textIsTable && report.Table is null:
                report.Simple(new(output, IsHex, ValuesOnly, Name));
                break;
            case OutputFormat.Fields when report.Fields is { } fields:
                fields(new(output, IsHex, Name));
                break;
            case OutputFormat.Json when report.StreamedJson is { } streamed:
                streamed(output);
                break;
            case OutputFormat.Json when report.Json is not null || report.Message is not null:
                GoJsonWriter json = new();
                if (report.Json is { } write)
                    write(json);
                else
                    GoJson.Write(json, report.Message!);
                output.Line(json.ToString());
                break;
            case OutputFormat.Protobuf when report.StreamedProtobuf is { } streamed:
                streamed(output);
                break;
            case OutputFormat.Protobuf when report.ProtobufRefusal is { } refusal:
                throw new CommandException(ExitCode.BadFeature, refusal);
            case OutputFormat.Protobuf when report.Message is { } message:
                output.Write(message.ToByteArray());
                break;
            case OutputFormat.Table when report.Table is { } table:
                IReadOnlyList<IReadOnlyList<string>> lines = table();
                output.Write(TextTable.Draw(lines[0], [.. lines.Skip(1).Select(line => line.Select(Name).ToArray())]));
                output.Write(string.Concat(report.BelowTable.Select(static line => line + "\n")));
                break;
            default:
                throw OutputFormats.Unsupported(Format);
        }

        output.Flush();
    }
}
