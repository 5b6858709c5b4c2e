using Tenet.Foundation;

namespace Tenet.Raft;

/// <summary>One entry of the log. A proposal has neither term nor index until the leader appends it.</summary>
/// <param name="Term">The term of the leader that appended it.</param>
/// <param name="Index">Its place in the log, counted from 1.</param>
/// <param name="Type">What the data means.</param>
/// <param name="Data">The payload. The bytes must not change after the entry is created.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct Entry(ulong Term, ulong Index, EntryType Type, ReadOnlyMemory<byte> Data)
{
    /// <summary>Its term and index.</summary>
    internal EntryId Id => new(Term, Index);

    /// <summary>Fields that are encoded although they have their default value. Not part of equality.</summary>
    public EntryFields Explicit { get; init; }

    /// <summary>Same term, index, type and data bytes.</summary>
    public bool Equals(Entry other) =>
        Term == other.Term && Index == other.Index && Type == other.Type && Data.Span.SequenceEqual(other.Data.Span);

    /// <inheritdoc/>
    public override int GetHashCode() => (Term * 31 + Index).GetHashCode();
}
