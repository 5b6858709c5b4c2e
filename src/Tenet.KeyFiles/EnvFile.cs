using System.Buffers;

namespace Tenet.KeyFiles;

/// <summary>
/// Reads a <c>.env</c> file. The format has no standard, so this refuses what its common readers take differently (docs/operations/export.md). A message about
/// syntax quotes nothing: what looks like a name may be a line of a secret.
/// </summary>
internal sealed class EnvFile
{
    private const string HowRead = "The file is read as a .env file. Names are kept; export, comments and the quotes around values are removed.";
    private const string UseQuotes = "Put the value in single quotes to keep it as written.";

    /// <summary>Each line can double a value, so a short file could ask for any amount of memory.</summary>
    private const int ExpandedBytesMax = 16 << 20;

    private static readonly SearchValues<byte> NameBytes = SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_.-:"u8);
    private static readonly SearchValues<byte> VariableBytes = SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"u8);
    private static readonly SearchValues<byte> ShellBytes = SearchValues.Create(" \t\"';&|<>()"u8);

    private readonly CountedNote _escapes = new(@"In double quotes, \n and \r become line breaks, and \"" and \\ lose their first backslash");
    private readonly CountedNote _references = new("${NAME} is replaced by the value that NAME has earlier in the file");
    private readonly KeyFileLimits _limits;
    private readonly EntryList _entries;
    private ReadOnlyMemory<byte> _rest;
    private int _line = 1;
    private long _expandedBytes;

    private EnvFile(ReadOnlyMemory<byte> text, KeyFileLimits limits) => (_rest, _limits, _entries) = (text, limits, new EntryList(limits));

    private static ReadOnlySpan<byte> Blanks => " \t"u8;

    private ReadOnlySpan<byte> Rest => _rest.Span;

    private ReadOnlySpan<byte> RestOfLine => Rest.IndexOf((byte)'\n') is >= 0 and int end ? Rest[..end] : Rest;

    /// <summary>True for names such as <c>.env</c>, <c>.env.production</c> and <c>app.env</c>.</summary>
    public static bool IsName(string name) => $"{Path.GetFileName(name)}.".Contains(".env.", StringComparison.OrdinalIgnoreCase);

    /// <summary>True if the first line that is no comment is an assignment.</summary>
    public static bool Begins(ReadOnlyMemory<byte> text, KeyFileLimits limits)
    {
        EnvFile file = new(text, limits);
        file.SkipComments();
        file.TakeExport();
        return file.TakeName() is not null;
    }

    /// <param name="text">The result of <see cref="FileText.Of"/>.</param>
    /// <param name="limits">How large the file may be.</param>
    /// <exception cref="KeyFileException">A line is invalid or ambiguous.</exception>
    public static KeyFile Read(ReadOnlyMemory<byte> text, KeyFileLimits limits)
    {
        EnvFile file = new(text, limits);
        for (file.SkipComments(); !file.Rest.IsEmpty; file.SkipComments())
            file.ReadAssignment();
        return file._entries.All.Count > 0 ? new KeyFile(file._entries.All, [HowRead, .. file._escapes.IfAny, .. file._references.IfAny]) : throw KeyFileException.Empty();
    }

    private void ReadAssignment()
    {
        int line = _line;
        bool isForShell = TakeExport();
        byte[] name = TakeName() ?? throw Refusal("This line is not NAME=value. Write NAME= for an empty value, # before a comment, and quotes around a value of several lines.");
        byte[] value = Rest.TrimStart(Blanks) switch
        {
            [(byte)'\'', ..] => TakeSingleQuoted(),
            [(byte)'"', ..] => TakeDoubleQuoted(),
            _ => TakePlain(isForShell),
        };
        if (!IsAtEndOfValue())
            throw new KeyFileException(line, $"Text follows the quote that closes this value in line {_line}. Add the missing quote, or put the value in the other kind of quotes.");
        _entries.Add(name, value, line);
    }

    private bool IsAtEndOfValue() => RestOfLine.TrimStart(Blanks) is [] or [(byte)'#', ..] && !Rest.StartsWith("#"u8);

    private void SkipComments()
    {
        for (Skip(" \t\n"u8); Rest.StartsWith("#"u8); Skip(" \t\n"u8))
            Take(RestOfLine.Length);
    }

    private bool TakeExport()
    {
        if (!Rest.StartsWith("export "u8) && !Rest.StartsWith("export\t"u8))
            return false;
        Take("export".Length);
        Skip(Blanks);
        return true;
    }

    /// <summary>Takes a name and its equals sign. Null if there are none.</summary>
    private byte[]? TakeName()
    {
        int sign = RestOfLine.IndexOf((byte)'=');
        ReadOnlySpan<byte> name = Rest[..Math.Max(0, sign)].TrimEnd(Blanks);
        if (name is [] or [.., (byte)':'] || name.ContainsAnyExcept(NameBytes))
            return null;
        Take(sign + 1);
        return name.ToArray();
    }

    private byte[] TakePlain(bool isForShell)
    {
        ReadOnlySpan<byte> value = WithoutComment(Take(RestOfLine.Length)).Trim(Blanks);
        if (value.Contains((byte)'\\'))
            throw Refusal($"A backslash without quotes is an escape to some programs only. {UseQuotes}");
        if (isForShell && (value.ContainsAny(ShellBytes) || value.StartsWith("~"u8)))
            throw Refusal($"A shell would split or change this value, and other programs would not. {UseQuotes}");
        List<byte> expanded = [];
        while (!value.IsEmpty)
            value = value[Expand(value, expanded)..];
        return [.. expanded];
    }

    private ReadOnlySpan<byte> WithoutComment(ReadOnlySpan<byte> text)
    {
        int mark = text.IndexOf((byte)'#');
        if (mark < 0)
            return text;
        bool followsBlank = mark > 0 && Blanks.Contains(text[mark - 1]);
        // As in COLOR = #fff.
        bool mayBeValue = text.TrimStart(Blanks) is [(byte)'#', not ((byte)' ' or (byte)'\t'), ..];
        if (!followsBlank || mayBeValue)
            throw Refusal($"This # begins a comment for some programs only. {UseQuotes} For a comment, put spaces around the #.");
        return text[..mark];
    }

    private byte[] TakeSingleQuoted()
    {
        Skip(Blanks);
        Take(1);
        int end = Rest.IndexOf((byte)'\'');
        if (end < 0)
            throw Unclosed(_line);
        ReadOnlySpan<byte> value = Take(end + 1)[..end];
        if (value.EndsWith("\\"u8))
            throw Refusal(@"\' ends the value for some programs only. Use double quotes, and write \\ for a backslash.");
        return value.ToArray();
    }

    private byte[] TakeDoubleQuoted()
    {
        int line = _line;
        Skip(Blanks);
        Take(1);
        List<byte> value = [];
        while (!Rest.IsEmpty)
        {
            if (Rest[0] is not ((byte)'"' or (byte)'\\'))
                Take(Expand(Rest, value));
            else if (Take(1)[0] == '"')
                return [.. value];
            else
                value.Add(TakeEscaped());
        }

        throw Unclosed(line);
    }

    private byte TakeEscaped()
    {
        int which = Rest.IsEmpty ? -1 : "nr\"\\"u8.IndexOf(Rest[0]);
        if (which < 0)
            throw Refusal($@"Programs read this backslash differently. Only \n, \r, \"" and \\ are accepted. {UseQuotes}");
        _escapes.Add(_line);
        Take(1);
        return "\n\r\"\\"u8[which];
    }

    /// <summary>Adds what the text begins with to a value: a byte, or what <c>${NAME}</c> stands for.</summary>
    /// <returns>The number of bytes that were read.</returns>
    private int Expand(ReadOnlySpan<byte> text, List<byte> value)
    {
        if (text.StartsWith("${"u8))
        {
            ReadOnlySpan<byte> name = NameInBraces(text[2..]);
            value.AddRange(ValueOf(name));
            return name.Length + "${}".Length;
        }

        bool isVariable = text is [(byte)'$', var next, ..] && (char.IsAsciiLetterOrDigit((char)next) || "_($'!?#@*-["u8.Contains(next));
        if (isVariable || text.StartsWith("`"u8))
            throw Refusal($"Some programs replace what follows $ or `, and others do not. Write ${{NAME}} for a name from an earlier line. {UseQuotes}");
        value.Add(text[0]);
        return 1;
    }

    private ReadOnlySpan<byte> NameInBraces(ReadOnlySpan<byte> text)
    {
        int end = text.IndexOfAnyExcept(VariableBytes);
        if (end <= 0 || text[end] != '}' || char.IsAsciiDigit((char)text[0]))
            throw Refusal($"Programs agree only on a plain ${{NAME}}, without a default or another operator. Write the final value. {UseQuotes}");
        return text[..end];
    }

    private byte[] ValueOf(ReadOnlySpan<byte> name)
    {
        byte[] value = _entries.ValueOf(name.ToArray())
            ?? throw Refusal($"No earlier line defines the name in ${{…}}, and import never reads the environment. Define it above, or write the final value. {UseQuotes}");
        int most = Math.Min(ExpandedBytesMax, _limits.BytesMax);
        _expandedBytes += value.Length;
        if (_expandedBytes > most)
            throw new KeyFileException(_line, $"Replacing ${{NAME}} adds more than {most >> 20} MiB to the values. {_limits.Advice}") { Problem = KeyFileProblem.TooLarge };
        _references.Add(_line);
        return value;
    }

    private void Skip(ReadOnlySpan<byte> bytes) => Take(Rest.Length - Rest.TrimStart(bytes).Length);

    private ReadOnlySpan<byte> Take(int length)
    {
        ReadOnlySpan<byte> taken = Rest[..length];
        _line += taken.Count((byte)'\n');
        _rest = _rest[length..];
        return taken;
    }

    private KeyFileException Refusal(string cause) => new(_line, cause);

    private static KeyFileException Unclosed(int line) => new(line, "The quote that opens this value is never closed. Add the closing quote.");
}
