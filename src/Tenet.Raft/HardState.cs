namespace Tenet.Raft;

/// <summary>The state that must survive a restart, besides the log. The default value means that nothing was recorded yet.</summary>
/// <param name="Term">The latest term seen.</param>
/// <param name="Vote">The member that this one voted for in that term, 0 for none.</param>
/// <param name="Commit">The highest index known to be committed.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct HardState(ulong Term, ulong Vote, ulong Commit)
{
    /// <summary>True if nothing has been recorded yet.</summary>
    public bool IsEmpty => this == default;

    /// <summary>
    /// True if saving this state after <paramref name="previous"/> needs a sync: a new term or vote must not be lost, a new commit index alone may be
    /// (docs/spec/consensus.md, 1.14.1).
    /// </summary>
    public bool MustSyncAfter(HardState previous) => Term != previous.Term || Vote != previous.Vote;
}
