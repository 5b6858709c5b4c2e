using System.Text.RegularExpressions;

namespace Tenet.App.Checking;

/// <summary>Reads <c>NAME=value</c> by the rules of systemd's EnvironmentFile. A <c>#</c> after a value belongs to the value.</summary>
internal static partial class EnvironmentFile
{
    public static bool IsAssignment(string line) => Assignment().IsMatch(line);

    /// <summary>Sets the variables of words that have the form <c>NAME=value</c>.</summary>
    public static void Assign(Dictionary<string, string> variables, IEnumerable<string> words)
    {
        foreach (string word in words)
        {
            if (word.Split('=', 2) is [var name, var value])
                variables[name] = value;
        }
    }

    /// <param name="text">The file.</param>
    /// <param name="isForShell">True if a shell may read it. systemd skips lines with <c>export</c>, and expands nothing.</param>
    public static Dictionary<string, string> Parse(string text, bool isForShell)
    {
        Dictionary<string, string> variables = [];
        foreach (GroupCollection line in Assignment().Matches(text).Select(static match => match.Groups))
        {
            if (line["export"].Success && !isForShell)
                continue;
            string value = string.Concat(line["quoted"].Captures.Select(static part => Unquoted(part.Value))) + Escape().Replace(line["plain"].Value.TrimEnd(), "$1");
            variables[line["name"].Value] = isForShell ? value.Replace('$', MemberStart.Unknown).Replace('`', MemberStart.Unknown) : value;
        }

        return variables;
    }

    private static string Unquoted(string part) => part[0] == '"' ? EscapeInQuotes().Replace(part[1..^1], "$1") : part[1..^1];

    [GeneratedRegex("""
        ^[ \t]* (?<export>export[ \t]+)? (?<name>[A-Za-z_]\w*) [ \t]*=[ \t]*
        ((?<quoted>'[^']*' | "(?>[^"\\]+|\\[\s\S])*") [ \t]*)*
        (?<plain>(?>[^\n\\]+|\\[\s\S])*)
        """, RegexOptions.Multiline | RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex Assignment();

    [GeneratedRegex(@"\\(?:\n|$|(.))")]
    private static partial Regex Escape();

    [GeneratedRegex("""\\(?:\n|(["\\`$]))""")]
    private static partial Regex EscapeInQuotes();
}
