using Google.Protobuf;
using Tenet.Ctl.Usage;
using Tenet.Undo.Kubernetes;
using Tenet.Undo.Values;
using Tenet.WebConsole;

namespace Tenet.Ctl.Changes;

/// <summary>Shows how two values differ. The lines are safe for a terminal, and they say so where a difference is cut.</summary>
internal static class ValueDifference
{
    /// <summary>Each of the two sides gets so many lines.</summary>
    private const int LinesMax = 100;

    private const int LettersMax = 4_000;

    /// <summary>The program has the table once, among the console's files.</summary>
    private static readonly Lazy<KubernetesDecoder> Decoder = new(static () =>
    {
        using Stream table = typeof(ConsoleSite).Assembly.GetManifestResourceStream("kubernetes-fields.json")!;
        return new(new KubernetesSchema(table));
    });

    /// <param name="key">The key of both values.</param>
    /// <param name="before">The first value; null if the key did not exist.</param>
    /// <param name="after">The second value; null if it does not exist.</param>
    /// <param name="showsSecrets">Whether the data of a Kubernetes Secret is shown.</param>
    public static IEnumerable<string> Lines(ByteString key, ByteString? before, ByteString? after, bool showsSecrets)
    {
        if (before == after)
            yield break;
        ValueComparison comparison = ValueComparison.Of(key, before, after, showsSecrets, Decoder);
        (int old, int fresh) = (0, 0);
        foreach (ChangedLine line in comparison.Lines)
        {
            int count = line.IsNew ? ++fresh : ++old;
            if (count <= LinesMax)
                yield return $"{(line.IsNew ? '+' : '-')} {Place(line)}{Text(line)}";
        }

        if (old + fresh == 0)
            yield return comparison.Summary;
        else if (Math.Max(old, fresh) > LinesMax)
            yield return Rest(Math.Max(old - LinesMax, 0), Math.Max(fresh - LinesMax, 0));
    }

    private static string Rest(int old, int fresh) => $"... and {old + fresh:N0} more lines: {old:N0} old, {fresh:N0} new";

    private static string Place(ChangedLine line) => (line.Field, line.Number) switch
    {
        (null, 0) => "",
        (null, int number) => $"{number}: ",
        (Field field, 0) => $"{Visible(field.Path)}: ",
        (Field field, int number) => $"{Visible(field.Path)}, line {number}: ",
    };

    private static string Text(ChangedLine line)
    {
        // A tab that became a backslash and a t would look unchanged.
        bool looksEqual = line.Other is { } other && Escaped(other) == Escaped(line.Text);
        return Visible(looksEqual ? line.Shortened().Replace(@"\", @"\\", StringComparison.Ordinal) : line.Shortened());
    }

    private static string Visible(string text)
    {
        if (text.Length <= LettersMax)
            return Escaped(text);
        return $"{Escaped(text[..ChangedLine.Boundary(text, LettersMax)])}... (cut after {LettersMax:N0} characters)";
    }

    private static string Escaped(string text) => PrintedText.Sentence(text.EndsWith(' ') ? text[..^1] + @"\x20" : text);
}
