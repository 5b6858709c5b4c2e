namespace Tenet.Archive;

/// <summary>The state that is wanted of an archive: the latest, or that as of a revision, a time or an entry.</summary>
/// <param name="Revision">The revision; null for any.</param>
/// <param name="Time">The time; null for any.</param>
/// <param name="Index">The index of the last entry; null for any. Unlike a revision, it also fixes users, roles and leases.</param>
internal readonly record struct ArchiveTarget(long? Revision, DateTimeOffset? Time, ulong? Index = null)
{
    /// <summary>True if the end of the archive may be what is wanted: it is the state at any time after its last entry.</summary>
    public bool IsOpen => Revision is null && Index is null;

    /// <summary>True if the target comes before a state.</summary>
    public bool IsBefore(ArchivePoint point) => point.Revision > Revision || point.Time > Time || point.Index > Index;

    /// <summary>True if nothing after a state is wanted.</summary>
    public bool IsReachedBy(ArchivePoint point) => point.Revision >= Revision || point.Time > Time || point.Index >= Index;
}
