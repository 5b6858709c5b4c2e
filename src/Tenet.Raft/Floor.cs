using Tenet.Foundation;

namespace Tenet.Raft;

/// <summary>
/// Stands in for the votes and acknowledgements that a member has forgotten (docs/adr/0014). While its log is below the floor, the member does not
/// campaign, and votes only for a log that reaches it.
/// </summary>
/// <param name="Term">The member takes this term, and counts as having voted in it. 0 if it is not known to have forgotten anything.</param>
/// <param name="Last">The entry that a log must reach.</param>
/// <param name="Trusted">A member that gets the vote although its log is below; 0 for none.</param>
internal sealed record Floor(ulong Term, EntryId Last, ulong Trusted = 0)
{
    /// <summary>The only members whose messages may be stepped, because this one may have forgotten a removal; null for all.</summary>
    public IReadOnlyList<ulong>? Members { get; init; }

    /// <summary>The last entry of the best log, in the order in which votes compare logs.</summary>
    public static EntryId Best(IEnumerable<EntryId> entries) => entries.DefaultIfEmpty().MaxBy(static entry => (entry.Term, entry.Index));

    public bool IsReachedBy(EntryId last) => last.Term > Last.Term || (last.Term == Last.Term && last.Index >= Last.Index);
}
