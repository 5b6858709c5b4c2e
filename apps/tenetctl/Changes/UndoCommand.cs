using System.Text;
using System.Text.Unicode;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;

namespace Tenet.Ctl.Changes;

/// <summary>The command line that undoes a plan. It reaches the same cluster as the same user, and has no password or token.</summary>
internal static class UndoCommand
{
    /// <summary>A command with a prefix, which may be empty, and flags that are quoted already.</summary>
    public static string Text(GlobalFlags globals, string command, ReadOnlySpan<byte> prefix, IEnumerable<string> flags)
    {
        string[] arguments = prefix switch
        {
            [] => [.. flags],
            [(byte)'-', ..] => [.. flags, "--", Quoted(prefix)],
            _ => [Quoted(prefix), .. flags],
        };
        return string.Join(' ', [CommandTree.Name, .. PrintedConnection.Flags(globals), command, .. arguments]);
    }

    /// <summary>Quotes a word for a shell. What a terminal would not show is escaped as bash and zsh read it.</summary>
    public static string Quoted(ReadOnlySpan<byte> word)
    {
        string text = Encoding.UTF8.GetString(word);
        if (text.Length > 0 && text.All(IsPlain))
            return text;
        if (Utf8.IsValid(word) && text.EnumerateRunes().All(GoQuote.IsPrintable))
            return $"'{text.Replace("'", @"'\''", StringComparison.Ordinal)}'";
        return $"$'{string.Concat(word.ToArray().Select(static one => IsPlain((char)one) ? $"{(char)one}" : $@"\x{one:x2}"))}'";
    }

    private static bool IsPlain(char letter) => char.IsAsciiLetterOrDigit(letter) || "/._-:,@+".Contains(letter, StringComparison.Ordinal);
}
