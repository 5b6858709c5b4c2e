using Tenet.State.Apply;

namespace Tenet.Server.Features.Journal;

/// <summary>What the member knows about a revision. Each part has its default value if it is not known.</summary>
/// <param name="Entry">The index of the entry that made it.</param>
/// <param name="UnixNanos">The start of the millisecond in which it was applied, or of the second.</param>
/// <param name="Author">Who made it.</param>
internal readonly record struct RevisionFacts(ulong Entry, long UnixNanos, EntryAuthor Author);
