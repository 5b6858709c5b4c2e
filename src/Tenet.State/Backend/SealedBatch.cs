using Tenet.Foundation;

namespace Tenet.State.Backends;

/// <summary>A batch that accepts no more writes and is being committed. Readers see it until its commit is visible.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SealedBatch
{
    private volatile bool _hasTime;

    internal SealedBatch(BatchView view, int operations, EntryId lastApplied)
    {
        View = view;
        Operations = operations;
        ConsistentIndex = lastApplied.Index;
        ConsistentTerm = lastApplied.Term;
    }

    /// <summary>The index of the last applied entry in the batch; 0 if it is unknown.</summary>
    public ulong ConsistentIndex { get; }

    /// <summary>The term of that entry.</summary>
    public ulong ConsistentTerm { get; }

    /// <summary>The number of puts and deletes.</summary>
    public int Operations { get; }

    internal BatchView View { get; }

    /// <inheritdoc cref="WriteBatch.HistoryBytes"/>
    internal long HistoryBytes { get; init; }

    /// <summary>The file's bytes in use when the batch was sealed.</summary>
    internal long InUseBefore { get; init; }

    /// <summary>True while nobody waits for its commit. Any thread.</summary>
    internal bool HasTime
    {
        get => _hasTime;
        set => _hasTime = value;
    }

    internal bool IsCommitted { get; set; }
}
