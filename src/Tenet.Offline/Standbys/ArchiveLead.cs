using Tenet.Archive;
using Tenet.Offline.Archives;
using Tenet.Raft;
using Tenet.Server.Startup;

namespace Tenet.Offline.Standbys;

/// <summary>What the archive has beyond a standby's log (docs/spec/sites.md).</summary>
/// <param name="Report">The result in sentences.</param>
internal sealed record ArchiveLead(string Report)
{
    /// <summary>Null if the archive could not be listed.</summary>
    public Timelines? Timelines { get; init; }

    /// <summary>The committed entries that follow those which the standby knows to be committed, without a gap.</summary>
    public IReadOnlyList<Entry> Entries { get; init; } = [];

    /// <summary>The time of the last of those.</summary>
    public DateTimeOffset Time { get; init; }

    /// <summary>The point of a state that a restore reaches, and a take-over does not; null if there is none.</summary>
    public string? BetterRestore { get; init; }

    /// <summary>The standby's entries up to the first that was never committed, and then the archive's. Those that both have come twice.</summary>
    /// <remarks>Two logs with an entry of the same index and term are equal up to it. So entries beyond the archive's end continue it.</remarks>
    public IEnumerable<Entry> Join(IEnumerable<Entry> own) => own.TakeWhile(entry => !Replaces(entry)).Concat(Entries);

    /// <summary>The timeline of a cluster that begins with a state of its parent.</summary>
    public TimelineOrigin Origin(string cluster, string parent, ArchivePoint fork, DateTimeOffset now) => Timelines?.Find(parent) is { } timeline
        ? new(cluster, parent, timeline.Root, fork, new RevisionBump(Timelines, new ArchivedState(timeline, fork), now).Enough, now)
        : new(cluster, parent, parent, fork, RevisionJump.BumpOf(fork.Revision, highest: 0, now), now);

    private bool Replaces(Entry own) =>
        Entries.Count > 0 && own.Index >= Entries[0].Index && own.Index <= Entries[^1].Index && Entries[(int)(own.Index - Entries[0].Index)].Term != own.Term;
}
