using Tenet.Protocol.Tenetpb;
using Tenet.State.Apply;

namespace Tenet.Server.Features.Journal;

/// <summary>What is known about a revision. Each part has its default value if it is not known.</summary>
/// <param name="Entry">The index of the entry that made it.</param>
/// <param name="UnixNanos">The start of the millisecond in which it was applied, or of the second.</param>
/// <param name="Author">Who made it.</param>
internal readonly record struct RevisionFacts(ulong Entry, long UnixNanos, EntryAuthor Author)
{
    /// <summary>True if somebody has seen the entry. Its author may still be unknown, but then nobody can tell.</summary>
    public bool IsRecorded => Entry != 0;

    /// <summary>True if no other member can know more.</summary>
    public bool IsWhole => IsRecorded && UnixNanos != 0;

    public static RevisionFacts Of(RevisionRecord record) =>
        new(record.Entry, record.UnixNanos, new(record.Author?.Kind ?? default, record.Author is { Name.Length: > 0 } named ? named.Name : null));

    /// <summary>Fills in what is missing. A time that comes with the entry is finer than one without.</summary>
    public RevisionFacts Or(RevisionFacts other)
    {
        (RevisionFacts better, RevisionFacts worse) = IsRecorded || !other.IsRecorded ? (this, other) : (other, this);
        return better.UnixNanos != 0 ? better : better with { UnixNanos = worse.UnixNanos };
    }

    public RevisionRecord ToMessage() => new() { Entry = Entry, UnixNanos = UnixNanos, Author = Author.ToMessage() };
}

/// <summary>The state at a time.</summary>
/// <param name="Response">It has no header.</param>
/// <param name="IsExact">False if it is the state at the start of the time's second.</param>
internal sealed record TimedState(RevisionAtResponse Response, bool IsExact);
