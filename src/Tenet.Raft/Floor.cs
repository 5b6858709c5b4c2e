using Tenet.Foundation;

namespace Tenet.Raft;

/// <summary>
/// Stands in for the votes and acknowledgements that a member has forgotten (docs/adr/0014). While its log is below the floor, the member does not
/// campaign, and votes only for a log that reaches it.
/// </summary>
/// <param name="Term">The member takes this term, and counts as having voted in it.</param>
/// <param name="Last">The entry that a log must reach.</param>
/// <param name="Trusted">A member that gets the vote although its log is below; 0 for none.</param>
internal sealed record Floor(ulong Term, EntryId Last, ulong Trusted = 0)
{
    /// <summary>The only members whose messages may be stepped, because this one may have forgotten a removal; null for all.</summary>
    public IReadOnlyList<ulong>? Members { get; init; }

    /// <summary>The last entry of the best log, in the order in which votes compare logs.</summary>
    public static EntryId Best(IEnumerable<EntryId> entries) => entries.DefaultIfEmpty().MaxBy(static entry => (entry.Term, entry.Index));

    /// <summary>True if a log that ends at <paramref name="last"/> is no worse than one that ends at <paramref name="entry"/>.</summary>
    public static bool Reaches(EntryId last, EntryId entry) => last.Term > entry.Term || (last.Term == entry.Term && last.Index >= entry.Index);

    public bool IsReachedBy(EntryId last) => Reaches(last, Last);
}
