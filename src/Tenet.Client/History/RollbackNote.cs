using Tenet.Client.Past.Plans;
using Tenet.Client.Prefixes;

namespace Tenet.Client;

/// <summary>Something to know about a group of keys in a rollback, such as that they are kept because somebody has written them since.</summary>
public sealed class RollbackNote
{
    private RollbackNote(KeyNote note, KeyPrefix prefix) => (Name, Text, Count, Keys) = (note.Name, note.Text, note.Count, [.. note.Keys.Select(key => prefix.Strip(key).ToStringUtf8())]);

    /// <summary>A name that does not change, such as <c>written_since</c>. <c>tenetctl rollback -w json</c> has the same ones.</summary>
    public string Name { get; }

    /// <summary>What it means, for people.</summary>
    public string Text { get; }

    /// <summary>The number of keys.</summary>
    public long Count { get; }

    /// <summary>The first 1,000 keys, decoded as UTF-8.</summary>
    public IReadOnlyList<string> Keys { get; }

    /// <summary>Returns the text and the number of keys.</summary>
    public override string ToString() => $"{Text} ({Count})";

    internal static IReadOnlyList<RollbackNote> Of(IEnumerable<KeyNote> notes, KeyPrefix prefix) =>
        [.. notes.Where(static note => note.Count > 0).Select(note => new RollbackNote(note, prefix))];
}
