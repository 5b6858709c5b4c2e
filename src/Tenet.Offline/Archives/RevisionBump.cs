using Tenet.Archive;
using Tenet.CommandLine;
using Tenet.Foundation.Logging;
using Tenet.Server.Startup;

namespace Tenet.Offline.Archives;

/// <summary>What a restore has to add to the revision, so that no client of any timeline sees it go back.</summary>
/// <param name="timelines">The archive.</param>
/// <param name="restored">The state.</param>
/// <param name="aloneAt">The time, for a cluster of one; null for several members.</param>
internal sealed class RevisionBump(Timelines timelines, ArchivedState restored, DateTimeOffset? aloneAt)
{
    private readonly long _highest = timelines.Relatives(restored.Timeline).Append(restored.Timeline).Max(static each => each.HighestRevision);

    public ulong Enough => RevisionJump.BumpOf(restored.State.Revision, _highest, aloneAt);

    private ulong Behind => (ulong)Math.Max(0, _highest - restored.State.Revision);

    /// <summary>Checks the number that the user has given, or takes one that is enough.</summary>
    /// <exception cref="CommandException">The restore is refused.</exception>
    public ulong Choose(ulong? given, ILog log)
    {
        ulong bump = given ?? Enough;
        if (bump > Behind)
            return bump;

        // The usual number is too small for a second restore from the same timeline, and nothing else would tell.
        if (bump > 0 && _highest > restored.Timeline.HighestRevision)
        {
            throw new CommandException(
                ExitCode.BadArguments,
                $"another timeline has reached revision {_highest}, so the revision would go back: leave --bump-revision out");
        }

        log.Warn(
            "clients may have seen later revisions than the restored cluster has. Watchers would miss changes, and fencing values would repeat. "
            + "To prevent that, leave --bump-revision out");
        return bump;
    }
}
