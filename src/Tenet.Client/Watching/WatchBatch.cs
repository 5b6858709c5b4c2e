namespace Tenet.Client;

/// <summary>Changes that arrived together. The changes of one transaction are always in the same batch.</summary>
/// <param name="Revision">All changes up to this revision have been delivered. To continue later, watch from the next one.</param>
/// <param name="Events">The changes in their order; empty for a progress notification.</param>
public sealed record WatchBatch(long Revision, IReadOnlyList<WatchEvent> Events)
{
    /// <summary>
    /// True if the events are all keys of the range, as puts. They replace what the reader knew. Only <see cref="Watch.FollowAsync"/> yields
    /// such batches.
    /// </summary>
    public bool IsSnapshot { get; init; }

    /// <summary>Returns the changes as text, for logs and debuggers.</summary>
    public override string ToString() => $"{Events.Count} changes up to revision {Revision}: {string.Join(", ", Events)}";
}
