namespace Tenet.Client;

/// <summary>
/// A watch cannot continue because its cluster was restored or replaced. Changes that it has delivered may be undone. This is a
/// <see cref="CompactedException"/> because the remedy is the same: read the range again and watch from the revision of that result.
/// </summary>
/// <param name="change">What the client found.</param>
/// <param name="wantedRevision">The revision from which the watch would have continued.</param>
public sealed class HistoryChangedException(HistoryChange change, long wantedRevision) : CompactedException(change.NewRevision, wantedRevision)
{
    /// <summary>What the client found.</summary>
    public HistoryChange Change { get; } = change;

    /// <inheritdoc/>
    public override string Message => $"{Change}; read the keys again";
}
