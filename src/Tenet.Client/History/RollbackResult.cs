namespace Tenet.Client;

/// <summary>What a rollback has written.</summary>
public sealed class RollbackResult
{
    internal RollbackResult(long written, IReadOnlyList<RollbackNote> notes, ChangeFilter? undo) => (Written, Notes, Undo) = (written, notes, undo);

    /// <summary>The number of keys that it has created, changed or deleted.</summary>
    public long Written { get; }

    /// <summary>The keys that were skipped or are in doubt, and those that <see cref="Undo"/> lacks.</summary>
    public IReadOnlyList<RollbackNote> Notes { get; }

    /// <summary>Selects exactly the revisions that it has written, to roll those back; null if there are none.</summary>
    public ChangeFilter? Undo { get; }

    /// <summary>Returns the number of keys and the notes, for logs and debuggers.</summary>
    public override string ToString() => string.Join(". ", Notes.Select(static note => note.ToString()).Prepend($"Keys written: {Written}"));
}
