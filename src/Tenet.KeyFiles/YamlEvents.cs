using System.Runtime.InteropServices;
using System.Text;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Tenet.KeyFiles;

/// <summary>The events of the nodes in a YAML text, without those of streams and documents. Every failure of the parser becomes a refusal.</summary>
internal sealed class YamlEvents : IParser
{
    public const string Tags = "tag:yaml.org,2002:";

    /// <summary>As in JSON.</summary>
    public const int DepthMax = 64;

    /// <summary>
    /// YAML allows 1,024 characters for a key without <c>?</c>, but earlier exports have longer ones. The scanner keeps the tokens of so many characters.
    /// </summary>
    private const int SimpleKeyLengthMax = 8 * 1024;

    /// <summary>Line breaks in YAML 1.1 and to the parser; ordinary characters in YAML 1.2 and in the double quotes of earlier exports.</summary>
    private const string OldBreaks = "\u0085\u2028\u2029";

    /// <summary>The parser sees this and the next two instead. They are halves of characters, which no valid text has alone.</summary>
    private const char FirstStandIn = '\uDC00';

    private readonly Scanner _scanner;
    private readonly Parser _parser;
    private int _depth;

    /// <param name="text">The result of <see cref="FileText.Of"/>.</param>
    /// <exception cref="KeyFileException">The text defines tags, of which the parser would keep any number.</exception>
    public YamlEvents(ReadOnlyMemory<byte> text)
    {
        int directive = text.Span.StartsWith("%TAG"u8) ? 0 : text.Span.IndexOf("\n%TAG"u8);
        if (directive >= 0)
            throw new KeyFileException(FileText.LineAt(text.Span, directive + 1), "%TAG is not supported. Remove the line.");
        ArraySegment<byte> bytes = MemoryMarshal.TryGetArray(text, out ArraySegment<byte> array) ? array : text.ToArray();
        _scanner = new Scanner(new WithStandIns(new MemoryStream(bytes.Array!, bytes.Offset, bytes.Count)), skipComments: true, SimpleKeyLengthMax);
        _parser = new Parser(_scanner);
    }

    public ParsingEvent? Current { get; private set; }

    /// <summary>True if the first document that is not empty begins as a mapping.</summary>
    public static bool BeginsAsMapping(ReadOnlyMemory<byte> text)
    {
        try
        {
            YamlEvents events = new(text);
            do
                events.MoveNext();
            while (events.Current is Scalar { Value: "" });
            return events.Current is MappingStart;
        }
        catch (KeyFileException)
        {
            return false;
        }
    }

    public static KeyFileException UnknownTag(NodeEvent node) => new(node.Start.Line, "This tag is not supported. A text that begins with ! needs quotes.");

    public static KeyFileException TooDeep(ParsingEvent node) => new(node.Start.Line, $"The depth of sections and lists is more than {DepthMax}. Nest them less deeply.");

    /// <summary>Joined files have a byte order mark in the middle, and text from web pages is indented with no-break spaces.</summary>
    /// <exception cref="KeyFileException">The name begins with such a character.</exception>
    public static void RequireVisible(Scalar name)
    {
        if (name is { Style: ScalarStyle.Plain, Value: [var first, ..] } && (char.IsWhiteSpace(first) || QuotedText.IsHidden(first)))
            throw new KeyFileException(name.Start.Line, $"The key begins with the invisible character U+{(int)first:X4}. Remove it, or put the key in quotes.");
    }

    /// <exception cref="KeyFileException">The text is not YAML.</exception>
    public bool MoveNext()
    {
        do
            Current = Next();
        while (Current is StreamStart or StreamEnd or DocumentStart or DocumentEnd);
        _depth += Current?.NestingIncrease ?? 0;
        if (_depth > DepthMax)
            throw TooDeep(Current!);
        // The parser overlooks the colon after a word that begins with *, and would end such a key at the next one.
        if (Current is Scalar { Style: ScalarStyle.Plain } plain && plain.Value.Contains(": ", StringComparison.Ordinal))
            throw new KeyFileException(plain.Start.Line, "A key or value with * and a colon needs quotes.");
        if (Current is Scalar { Style: ScalarStyle.Plain } text && LooksLikeEntry(text.Value))
            throw new KeyFileException(text.Start.Line, "A no-break space follows the colon. Replace it with a space, or put the text in quotes.");
        if (Current is Scalar scalar)
            Current = WithoutStandIns(scalar);
        return Current is not null;
    }

    /// <summary>Text from a web page can have a no-break space behind a name's colon. To YAML, name and value are then one text.</summary>
    private static bool LooksLikeEntry(string text) => text.AsSpan().IndexOfAny(' ', '\u00a0') is > 1 and var space && text[space] != ' ' && text[space - 1] == ':';

    private static Scalar WithoutStandIns(Scalar scalar)
    {
        if (!scalar.Value.AsSpan().ContainsAnyInRange(FirstStandIn, (char)(FirstStandIn + OldBreaks.Length - 1)))
            return scalar;
        char[] text = scalar.Value.ToCharArray();
        for (int at = 0; at < text.Length; at++)
        {
            int which = text[at] - FirstStandIn;
            if (which < 0 || which >= OldBreaks.Length || (at > 0 && char.IsHighSurrogate(text[at - 1])))
                continue;
            text[at] = OldBreaks[which];
            if (scalar.Style != ScalarStyle.DoubleQuoted)
                throw new KeyFileException(scalar.Start.Line, $@"U+{(int)text[at]:X4} is a line break to some YAML tools only. Write \u{(int)text[at]:x4} within double quotes.");
        }

        return new Scalar(scalar.Anchor, scalar.Tag, new string(text), scalar.Style, scalar.IsPlainImplicit, scalar.IsQuotedImplicit, scalar.Start, scalar.End);
    }

    private ParsingEvent? Next()
    {
        try
        {
            return _parser.MoveNext() ? _parser.Current : null;
        }
        catch (YamlException problem)
        {
            // Some of the parser's exceptions have no position.
            long line = problem.Start.Index > 0 || problem.End.Index > 0 ? problem.Start.Line : _scanner.CurrentPosition.Line;
            throw new KeyFileException(line, $"This is not valid YAML. {problem.Message} Indent with spaces, and put texts with special characters in quotes.");
        }
        catch (Exception problem) when (problem is InvalidOperationException or ArgumentException)
        {
            // The parser throws these for open brackets and for escapes that are no characters.
            throw new KeyFileException(_scanner.CurrentPosition.Line, "This is not valid YAML. Check brackets, quotes and escapes in and before this line.");
        }
    }

    private sealed class WithStandIns(Stream bytes) : StreamReader(bytes, new UTF8Encoding(encoderShouldEmitUTF8Identifier: false), detectEncodingFromByteOrderMarks: false)
    {
        public override int Read(char[] buffer, int index, int count)
        {
            int read = base.Read(buffer, index, count);
            for (int which = 0; which < OldBreaks.Length; which++)
                buffer.AsSpan(index, read).Replace(OldBreaks[which], (char)(FirstStandIn + which));
            return read;
        }
    }
}
