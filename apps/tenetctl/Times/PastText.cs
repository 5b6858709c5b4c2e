using System.Globalization;
using Tenet.Client.Past.Changes;
using Tenet.Client.Past.Reading;
using Tenet.CommandLine;
using Tenet.Ctl.Usage;
using AuthorKind = Tenet.Protocol.Tenetpb.Author.Types.Kind;

namespace Tenet.Ctl.Times;

/// <summary>States, times and authors as all commands print them. Times have a form that the commands read.</summary>
internal static class PastText
{
    public static string Second(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    /// <summary>A time that is known only to the second gets no fraction.</summary>
    public static string Millisecond(DateTimeOffset time) => time.Millisecond == 0 ? Second(time) : time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    public static string Word(ChangeKind kind) => kind == ChangeKind.Equal ? "equal" : $"{kind.ToString().ToLowerInvariant()}d";

    public static string Describe(this PastState state)
    {
        string[] remarks = [.. new[] { state.Written is { } time ? $"written {Second(time)}" : null, state.IsArchived ? "from the archive" : null }.OfType<string>()];
        return remarks.Length == 0 ? $"revision {state.Revision}" : $"revision {state.Revision} ({string.Join(", ", remarks)})";
    }

    /// <summary>What is no name stands in parentheses. A name that looks like that gets quotes.</summary>
    public static string Author(Stamp stamp) => stamp switch
    {
        { AuthorKind: not AuthorKind.Named } => $"({stamp.AuthorKindText})",
        { AuthorName: ['(', ..] } => GoQuote.Text(stamp.AuthorName),
        _ => PrintedText.Name(stamp.AuthorName),
    };

    public static void WriteAuthor(GoJsonWriter json, Stamp stamp)
    {
        json.Name("author_kind").Text(stamp.AuthorKindText.Replace(' ', '_'));
        if (stamp.AuthorKind == AuthorKind.Named)
            json.Name("author").Text(stamp.AuthorName);
    }
}
