using System.Text;
using System.Text.RegularExpressions;

namespace Tenet.App.Tests.Starts;

/// <summary>
/// One way in which people configure a member, with what etcd makes of it. The tables of cases lie in <c>tests/Tenet.App.Tests/Starts</c>; their
/// README says how they are written.
/// </summary>
/// <param name="Text">The case as it stands in the table.</param>
/// <param name="Etcd">etcd's answer.</param>
/// <param name="Tenet">Tenet's, if it is another one on purpose; the reason follows it after <c> # </c>.</param>
internal sealed partial record StartCase(string Text, string Etcd, string? Tenet)
{
    public const string Refused = "refused";
    public const string StartsQuietly = "starts quietly";
    public const string Starts = "starts ";

    /// <summary>The two baseline cases: no flags, and an empty file. Answers list only the settings that differ from them.</summary>
    public const string NoFlags = "(no flags)", EmptyFile = "file";

    private const string FileName = "etcd.yml";

    /// <summary>Whether the case is a configuration file.</summary>
    public bool IsFile => Text == EmptyFile || Text.StartsWith("file ", StringComparison.Ordinal) || Text.StartsWith("file/", StringComparison.Ordinal);

    /// <summary>The folder of the tables.</summary>
    public static string Folder { get; } = Path.Combine(SourceTree.Root, "tests", "Tenet.App.Tests", "Starts");

    public static IEnumerable<string> Tables => Directory.EnumerateFiles(Folder, "*.txt").Order(StringComparer.Ordinal);

    /// <summary>The cases of a table: an answer stands below its case, after a tab.</summary>
    public static List<StartCase> Read(string table)
    {
        List<StartCase> cases = [];
        foreach (string line in File.ReadAllText(table).Split('\n').Where(static line => line.Length > 0 && line[0] != '#'))
        {
            if (line.StartsWith("\ttenet ", StringComparison.Ordinal))
                cases[^1] = cases[^1] with { Tenet = line["\ttenet ".Length..] };
            else if (line[0] == '\t')
                cases[^1] = cases[^1] with { Etcd = line[1..] };
            else
                cases.Add(new(line, "", null));
        }

        return cases;
    }

    /// <summary>Writes the file, if there is one, and says which arguments and variables make the case.</summary>
    public (List<string> Arguments, Dictionary<string, string> Variables) Prepare(string directory)
    {
        List<string> arguments = [];
        Dictionary<string, string> variables = new(StringComparer.Ordinal);
        if (IsFile)
        {
            File.WriteAllBytes(Path.Combine(directory, FileName), FileBytes());
            arguments.AddRange(["--config-file", FileName]);
        }
        else if (Text != NoFlags)
        {
            foreach (string word in Text.Split(' ').Select(static word => Encoding.UTF8.GetString(Unescape(word))))
            {
                if (arguments.Count == 0 && Variable().Match(word) is { Success: true } variable)
                    variables[variable.Groups[1].Value] = variable.Groups[2].Value;
                else
                    arguments.Add(word);
            }
        }

        return (arguments, variables);
    }

    private byte[] FileBytes()
    {
        int blank = Text.IndexOf(' ', StringComparison.Ordinal);
        string head = blank < 0 ? Text : Text[..blank];
        string content = blank < 0 ? "" : Text[(blank + 1)..];
        byte[] bytes = content.StartsWith("@/", StringComparison.Ordinal) ? File.ReadAllBytes(Path.Combine(Folder, "Files", content[2..])) : Unescape(content);
        foreach (string form in head.Split('/').Skip(1))
            bytes = Saved(bytes, form);
        return bytes;
    }

    /// <summary>The same text as another editor or hand leaves it.</summary>
    private static byte[] Saved(byte[] bytes, string form)
    {
        string text = Encoding.UTF8.GetString(bytes);
        byte[] With(Encoding encoding) => [.. encoding.GetPreamble(), .. encoding.GetBytes(text)];
        return form switch
        {
            "bom" => With(Encoding.UTF8),
            "utf-16le" => With(Encoding.Unicode),
            "utf-16be" => With(Encoding.BigEndianUnicode),
            "utf-16le-without-mark" => Encoding.Unicode.GetBytes(text),
            "utf-32le" => With(Encoding.UTF32),
            "latin-1" => Encoding.Latin1.GetBytes(text),
            "crlf" => Encoding.UTF8.GetBytes(text.Replace("\n", "\r\n", StringComparison.Ordinal)),
            "cr" => Encoding.UTF8.GetBytes(text.Replace('\n', '\r')),
            "trailing-blanks" => Encoding.UTF8.GetBytes(text.Replace("\n", "  \n", StringComparison.Ordinal)),
            "tab-after-colon" => Encoding.UTF8.GetBytes(text.Replace(": ", ":\t", StringComparison.Ordinal)),
            "tabs" => Encoding.UTF8.GetBytes(text.Replace("\n  ", "\n\t", StringComparison.Ordinal)),
            "wide" => Encoding.UTF8.GetBytes(text.Replace("\n  ", "\n      ", StringComparison.Ordinal)),
            "other-quotes" => Encoding.UTF8.GetBytes(text.Replace('\'', '"')),
            "document-mark" => Encoding.UTF8.GetBytes("---\n" + text),
            "no-last-newline" => Encoding.UTF8.GetBytes(text.TrimEnd('\n')),
            _ => throw new FormatException($"no form of a file is called {form}"),
        };
    }

    /// <summary><c>\n</c>, <c>\r</c>, <c>\t</c>, <c>\\</c>, <c>\s</c> for a blank in a word, and <c>\xff</c> for a byte.</summary>
    private static byte[] Unescape(string text)
    {
        using MemoryStream bytes = new();
        for (int at = 0; at < text.Length; at++)
        {
            if (text[at] != '\\')
            {
                int length = char.IsSurrogatePair(text, at) ? 2 : 1;
                bytes.Write(Encoding.UTF8.GetBytes(text.Substring(at, length)));
                at += length - 1;
                continue;
            }

            char kind = text[++at];
            bytes.WriteByte(kind switch { 'n' => (byte)'\n', 'r' => (byte)'\r', 't' => (byte)'\t', 's' => (byte)' ', 'x' => Convert.ToByte(text.Substring(at + 1, 2), 16), _ => (byte)kind });
            at += kind == 'x' ? 2 : 0;
        }

        return bytes.ToArray();
    }

    [GeneratedRegex(@"^([A-Za-z_][A-Za-z0-9_]*)=(.*)$", RegexOptions.Singleline | RegexOptions.CultureInvariant)]
    private static partial Regex Variable();
}
