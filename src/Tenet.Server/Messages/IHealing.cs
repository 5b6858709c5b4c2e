using Tenet.Protocol.Errors;
using Tenet.Raft;
using Tenet.Server.Threads;

namespace Tenet.Server.Messages;

/// <summary>The boundary of <c>Healing/</c>, for a part that both reports and asks. Only the healing decides.</summary>
internal interface IHealing : IHealingReports, IHealingPermits
{
    /// <summary>Wakes the thread of the healing, which also runs the corruption checks.</summary>
    WakeSignal Signal { get; }
}

/// <summary>What the loops tell the healing. Any thread.</summary>
internal interface IHealingReports
{
    /// <summary>The database is damaged. The member goes on, and serves what it can read.</summary>
    void ReportDamage(string damage);

    /// <summary>A peer knows of entries that this ID has confirmed and its log lacks. The member falls silent at once.</summary>
    void ReportLoss(LossEvidence loss);

    /// <summary>This member's log is unused, and a candidate has one that a leader has written to. That may be from before a restore.</summary>
    /// <returns>True if the member falls silent and asks its peers again.</returns>
    bool ReportUsedCandidate();

    /// <summary>The log on disk has reached the floor.</summary>
    void ReportCaughtUp(Floor floor);

    /// <summary>The cluster has removed this ID.</summary>
    void ReportRemoved();

    /// <summary>A leader's database has taken the place of this member's, and of its damage.</summary>
    void ReportInstalled();

    /// <summary>A follower needs this leader's database, which is damaged.</summary>
    /// <returns>False if that was known.</returns>
    bool ReportDatabaseOwed();

    /// <summary>The last Raft snapshot on disk has this index.</summary>
    void ReportSnapshot(ulong index);

    /// <summary>The entries after that snapshot have this size.</summary>
    void ReportUnsaved(long bytes);

    /// <summary>An entry that asks for permission to restart was applied.</summary>
    void ReportLeaveRequest(ulong place);

    /// <summary>A member has published itself, so it serves again. Its place is 0 if it is not listed.</summary>
    void ReportPublished(ulong place, string name);

    /// <summary>A peer's database has arrived.</summary>
    /// <returns>False if too many wait.</returns>
    bool Offer(OfferedDatabase database);

    /// <summary>Records durably that the database is a copy from this index on. Must be called before the copy is put in place.</summary>
    void MarkCopied(ulong index);

    /// <summary>Something else has happened that the healing may want to act on.</summary>
    void Wake();
}

/// <summary>What the healing lets the loops do, and why. Any thread.</summary>
internal interface IHealingPermits
{
    /// <summary>The state, and what it waits for.</summary>
    HealingStep Step { get; }

    /// <summary>The errors in the member's status: its own healing, and that of its peers.</summary>
    IEnumerable<string> StatusLines();

    /// <summary>What is wrong with the database; null if nothing is known.</summary>
    string? Damage { get; }

    /// <summary>False once damage was found, also with healing off. A commit that meets a damaged page stops the member.</summary>
    bool MayCompact { get; }

    /// <summary>False if the member runs on its log alone, with a stand-in that holds only the membership.</summary>
    bool HasDatabase { get; }

    /// <summary>False if the member's state may be wrong. It votes, but answers no client and no question about keys or leases.</summary>
    bool Serves { get; }

    /// <summary>What callers are told while it does not serve.</summary>
    EtcdError Refusal { get; }

    /// <summary>True while the member takes no part in Raft, because its ID may have promised what it does not remember.</summary>
    bool IsMute { get; }

    /// <summary>What limits the member's votes; null if nothing does.</summary>
    Floor? Floor { get; }

    /// <summary>The last index of a log that shows no sign that this ID has ever run; otherwise 0.</summary>
    ulong BlankIndex { get; }

    /// <summary>True while a database is on its way. No Raft snapshot is written then, because the database must not be older than the last one.</summary>
    bool AwaitsDatabase { get; }

    /// <summary>
    /// True if the log stays whole, in memory and on disk. A damaged database cannot be sent in its place, and the peer that has the only sound one
    /// may lag.
    /// </summary>
    bool KeepsLog { get; }

    /// <summary>True if no Raft snapshot may be written. With one, a member that has not confirmed its ID would not look empty at its next start.</summary>
    bool HoldsSnapshots { get; }

    /// <summary>True if the log has grown as far as it may without a database. The member still votes.</summary>
    bool RefusesEntries { get; }
}

/// <summary>A state of the healing.</summary>
/// <param name="State">The state.</param>
/// <param name="Next">What it waits for, or what the operator has to do.</param>
internal sealed record HealingStep(HealingState State, string Next);

/// <summary>Proof that an ID has run with more of a log than it has now.</summary>
/// <param name="Text">The proof, for the operator.</param>
/// <param name="IsFoundedAgain">True if the member has founded a cluster of one with the IDs of a cluster that still runs.</param>
internal sealed record LossEvidence(string Text, bool IsFoundedAgain = false)
{
    /// <summary>The leader whose heartbeat is the proof, and its term; zeros for another proof.</summary>
    public (ulong Id, ulong Term) Leader { get; init; }
}

/// <summary>A peer's database in a file beside this member's.</summary>
/// <param name="Path">The file.</param>
/// <param name="From">The peer.</param>
internal sealed record OfferedDatabase(string Path, ulong From);
