namespace Tenet.Archive;

/// <summary>The state that is wanted of an archive: the latest, or that as of a revision, a time or an entry.</summary>
/// <param name="Revision">The revision; null for any.</param>
/// <param name="Time">The time; null for any.</param>
/// <param name="Index">The index of the last entry; null for any. Unlike a revision, it also fixes users, roles and leases.</param>
internal readonly record struct ArchiveTarget(long? Revision, DateTimeOffset? Time, ulong? Index = null)
{
    /// <summary>The cluster that a point names; otherwise null. Only a point has a time or an index together with its revision.</summary>
    public string? Cluster { get; init; }
}

/// <summary>What a restore reads.</summary>
/// <param name="Base">The copy of the database with which it begins.</param>
/// <param name="Entries">All objects that have one of the entries from the copy's last to <paramref name="Last"/>. They may overlap.</param>
/// <param name="Last">The last entry that may be needed.</param>
/// <param name="Revision">The revision at which it ends before that entry; null for none.</param>
internal sealed record RestoreWay(ObjectName Base, IReadOnlyList<ObjectName> Entries, ulong Last, long? Revision)
{
    /// <summary>The object without which another way may succeed. A missing key or an old program is not the fault of one object.</summary>
    public ObjectName? Blamed(IOException failure) =>
        failure is UnreadableObjectException { IsLasting: true } ? null : Entries.Prepend(Base).FirstOrDefault(name => UnreadableObjectException.Blames(failure, name));
}

/// <summary>Two states, and nothing missing in between.</summary>
internal readonly record struct RestoreWindow(ArchivePoint From, ArchivePoint To);
