using System.Text;

namespace Tenet.Undo.Values;

/// <summary>A line that only one of two values has. Its texts are not escaped.</summary>
/// <param name="IsNew">Whether the second value has it.</param>
/// <param name="Text">The line without its line feed.</param>
/// <param name="Other">The line in its place in the other value, if there is one.</param>
/// <param name="Number">Counts from 1; 0 if the line needs none.</param>
/// <param name="Field">The field of an object that has the line.</param>
internal readonly record struct ChangedLine(bool IsNew, string Text, string? Other = null, int Number = 0, Field? Field = null)
{
    private const string Gap = "...";

    /// <summary>Lines up to this length are not shortened.</summary>
    private const int WholeMax = 160;

    /// <summary>So many equal letters stay on each side of a difference.</summary>
    private const int Context = 40;

    /// <summary>The text, with dots for long parts that the other line has too. Both lines lose the same parts.</summary>
    public string Shortened()
    {
        if (Other is null || Math.Max(Text.Length, Other.Length) <= WholeMax)
            return Text;
        StringBuilder text = new();
        (int at, int kept) = (0, 0);
        foreach (Hunk hunk in IsNew ? Alignment.Hunks<char>(Other, Text) : Alignment.Hunks<char>(Text, Other))
        {
            (int start, int end) = IsNew ? (hunk.NewStart, hunk.NewEnd) : (hunk.OldStart, hunk.OldEnd);
            text.Append(Ends(Text[at..start], kept, Context)).Append(Text, start, end - start);
            (at, kept) = (end, Context);
        }

        return text.Append(Ends(Text[at..], Context, 0)).ToString();
    }

    private static string Ends(string equal, int first, int last) =>
        equal.Length <= first + Gap.Length + last ? equal : equal[..Boundary(equal, first)] + Gap + equal[Boundary(equal, equal.Length - last)..];

    /// <summary>The place at or before an index where a cut splits no character.</summary>
    public static int Boundary(string text, int index) => index > 0 && char.IsHighSurrogate(text[index - 1]) ? index - 1 : index;
}
