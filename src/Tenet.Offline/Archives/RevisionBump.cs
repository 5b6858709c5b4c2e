using Tenet.Archive;
using Tenet.CommandLine;
using Tenet.Foundation.Logging;

namespace Tenet.Offline.Archives;

/// <summary>What a restore has to add to the revision, so that no client of any timeline sees it go back.</summary>
internal sealed class RevisionBump(Timelines timelines, ArchivedState restored)
{
    public const ulong Step = 1_000_000_000;

    private readonly long _highest = timelines.Relatives(restored.Timeline).Append(restored.Timeline).Max(static each => each.HighestRevision);

    /// <summary>At least half a step is left for writes that were never archived. Whole steps keep the number the same while the archive grows a little.</summary>
    public ulong Enough => ((Behind + Step / 2) / Step + 1) * Step;

    private ulong Behind => (ulong)Math.Max(0, _highest - restored.State.Revision);

    /// <summary>Checks a number that the user has given.</summary>
    /// <exception cref="CommandException">The restore is refused.</exception>
    public void Check(ulong bump, ILog log)
    {
        if (bump > Behind)
            return;

        // The usual number is too small for a second restore from the same timeline, and nothing else would tell.
        if (bump > 0 && _highest > restored.Timeline.HighestRevision)
        {
            throw new CommandException(
                ExitCode.BadArguments,
                $"another timeline has reached revision {_highest}, so the revision would go back: give --bump-revision {Enough}, or only --to {restored.Point}");
        }

        log.Warn(
            "clients may have seen later revisions than the restored cluster has. Watchers would miss changes, and fencing values would repeat. "
            + $"To prevent that, restore with --bump-revision {Enough} --mark-compacted");
    }
}
