using Tenet.CommandLine;
using Tenet.Protocol.Mvccpb;

namespace Tenet.Ctl.Output;

/// <summary>Writes the simple format, for people and scripts.</summary>
internal sealed class SimpleWriter(OutputWriter output, bool isHex, bool valuesOnly, Func<string, string> printed)
{
    public OutputWriter Output { get; } = output;

    public void Line(string text) => Output.Line(text);

    /// <inheritdoc cref="Display.Name"/>
    public string Name(string name) => printed(name);

    /// <inheritdoc cref="Display.Name"/>
    public string Name(ReadOnlySpan<byte> key) => printed(RawText.Decode(key));

    /// <summary>Writes the cells of a row on one line.</summary>
    public void Row(IEnumerable<string> cells) => Line(string.Join(", ", cells.Select(printed)));

    /// <summary>Writes a key and its value on separate lines, as text or in hexadecimal.</summary>
    public void Pair(KeyValue pair)
    {
        if (!valuesOnly)
            Output.Line(isHex ? GoQuote.Hex(pair.Key.Span) : Name(pair.Key.Span));
        if (isHex)
            Output.Line(GoQuote.Hex(pair.Value.Span));
        else
            Output.Line(pair.Value.Span);
    }
}
