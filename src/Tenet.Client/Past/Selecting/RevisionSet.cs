using System.Globalization;
using System.Text.RegularExpressions;

namespace Tenet.Client.Past.Selecting;

/// <summary>Some revisions, written as <c>4711</c> or <c>4711-4720,4725</c>.</summary>
internal sealed partial class RevisionSet
{
    // In order, and apart from each other.
    private readonly List<(long First, long Last)> _runs = [];

    public long First => _runs[0].First;

    public long Last => _runs[^1].Last;

    public IEnumerable<long> All => _runs.SelectMany(static run => Enumerable.Range(0, checked((int)(run.Last - run.First + 1))).Select(offset => run.First + offset));

    /// <exception cref="FormatException">The text is no such list. The message says what to type.</exception>
    public static RevisionSet Parse(string text)
    {
        if (Thousands().IsMatch(text))
            throw new FormatException($"'{text}' may be one revision or several: type {text.Replace(",", "", StringComparison.Ordinal)} for one, or {Unambiguous(text)} for several");
        RevisionSet set = new();
        foreach ((long first, long last) in text.Split(',', StringSplitOptions.TrimEntries).Select(part => RangeOf(part, text)).Order())
            set.Add(first, last);
        return set;
    }

    public static RevisionSet Of(IEnumerable<long> revisions)
    {
        RevisionSet set = new();
        foreach (long revision in revisions.Order())
            set.Add(revision, revision);
        return set;
    }

    /// <summary>Adds a range. It must not begin before the one that was added last.</summary>
    public void Add(long first, long last)
    {
        if (_runs.Count > 0 && first <= Last + 1)
            _runs[^1] = (_runs[^1].First, Math.Max(Last, last));
        else
            _runs.Add((first, last));
    }

    public bool Contains(long revision)
    {
        int following = ~_runs.BinarySearch((revision, long.MaxValue));
        return following > 0 && _runs[following - 1].Last >= revision;
    }

    public override string ToString() => TextOf(_runs);

    /// <summary>Its text in parts, each of which is a set.</summary>
    public IEnumerable<string> Parts(int rangesMax) => _runs.Chunk(rangesMax).Select(TextOf);

    private static string TextOf(IEnumerable<(long First, long Last)> runs) =>
        Unambiguous(string.Join(',', runs.Select(static run => run.First == run.Last ? $"{run.First}" : $"{run.First}-{run.Last}")));

    private static string Unambiguous(string text) => Thousands().IsMatch(text) ? $"{text.Split(',')[0]}-{text}" : text;

    private static (long First, long Last) RangeOf(string part, string text)
    {
        long[] ends = [.. Range().Match(part).Groups["end"].Captures.Select(static end => long.Parse(end.Value, CultureInfo.InvariantCulture))];
        return ends.Length > 0 && ends[0] <= ends[^1] ? (ends[0], ends[^1]) : throw new FormatException($"'{text}' is not a revision such as 4711, nor a list such as 4711-4720,4725");
    }

    [GeneratedRegex(@"\A(?<end>[1-9][0-9]{0,17})(?:-(?<end>[1-9][0-9]{0,17}))?\z")]
    private static partial Regex Range();

    [GeneratedRegex(@"\A[1-9][0-9]{0,2}(?:,[0-9]{3})+\z")]
    private static partial Regex Thousands();
}
