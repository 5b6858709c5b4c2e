using Tenet.Archive;
using Tenet.CommandLine;
using Tenet.Foundation.Logging;
using Tenet.Server.Startup;

namespace Tenet.Offline.Archives;

/// <summary>What a restore has to add to the revision, so that no client of any timeline sees it go back.</summary>
internal sealed class RevisionBump(Timelines timelines, ArchivedState restored)
{
    private readonly long _highest = timelines.Relatives(restored.Timeline).Append(restored.Timeline).Max(static each => each.HighestRevision);

    /// <summary>At least half a step is left for writes that were never archived. Whole steps keep the number the same while the archive grows a little.</summary>
    public ulong Enough => ((Behind + RevisionJump.Step / 2) / RevisionJump.Step + 1) * RevisionJump.Step;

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
                $"another timeline has reached revision {_highest}, so the revision would go back: give --bump-revision {Enough}, or leave that flag out");
        }

        log.Warn(
            "clients may have seen later revisions than the restored cluster has. Watchers would miss changes, and fencing values would repeat. "
            + "To prevent that, leave --bump-revision out");
        return bump;
    }
}
