namespace Tenet.State.Mvcc;

/// <summary>A part of the history: all events of complete revisions, in order.</summary>
/// <param name="Events">The events from the requested revision up to, but not including, <paramref name="NextRevision"/>.</param>
/// <param name="NextRevision">The revision to continue at: the current revision + 1 if the page reaches the end of the history.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HistoryPage(IReadOnlyList<MvccEvent> Events, long NextRevision)
{
    /// <summary>True if the page is the one revision before <see cref="NextRevision"/>, whose events are left out because they are too many.</summary>
    internal bool IsLarge { get; init; }
}
