using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Findings;
using Tenet.Server.Messages;

namespace Tenet.Server.Features.Archive;

/// <summary>The archive, as its writer sees it.</summary>
internal sealed class ArchiveRules(LocalMember member, IEngineView state, ArchiveStatus? archive, Func<BackupStatusResponse> status) : IFindingRules
{
    /// <summary>A copy and a proof are made each day. One may be missed.</summary>
    private const int DaysMax = 2;

    private static readonly TimeSpan DelayMax = TimeSpan.FromMinutes(15);

    /// <summary>The time for the first copy of a large database, and its restore test.</summary>
    private static readonly TimeSpan StartMax = TimeSpan.FromHours(1);

    private readonly RisingCounter _losses = new();
    private readonly RisingCounter _gaps = new();

    /// <summary>What a writer has not shown, even if nothing has failed. <c>tenetctl backup status</c> prints the first problem.</summary>
    public static IEnumerable<(string Problem, Symptom Symptom)> Doubts(ArchiveFacts facts, MemberOptions options, DateTimeOffset now)
    {
        const string NoCopy = "the writer has just begun, and has not found or made a copy of the database yet";
        const string NoProof = "no restore from the archive has been tried yet; the first one follows the first copy of the database";
        const string OldCopy = "the last copy of the database is more than two days old";
        const string OldProof = "the last restore from the archive is more than two days old";
        if (facts is not { Archived: not null, CompleteAt: not null, Copy: not null })
            yield return (NoCopy, Unproven(NoCopy));
        else if (facts.Proof is null)
            yield return (NoProof, Unproven(NoProof));
        TimeSpan ageMax = DaysMax * options.ArchiveCopyInterval;
        if (now - facts.Copy?.Time > ageMax)
            yield return (OldCopy, new(Finding.Of("archive-copy-old", Levels.Warning, "The archive's last copy is old", Phrases.Sentence(OldCopy), "Run `tenetctl backup now`.")));
        if (now - facts.Proof?.Time > ageMax)
            yield return (OldProof, new(Finding.Of("archive-restore-test-old", Levels.Warning, "The last restore test is old", Phrases.Sentence(OldProof), "The writer's log says why.")));
    }

    public void Describe(MemberReport report) => report.Archive = report.IsRestricted ? null : status();

    public IEnumerable<Symptom> Look()
    {
        if (_losses.Follow(archive?.LostCopies ?? 0, member.Now) is { } loss)
            yield return new(CopyLost(loss.Level, loss.Age).OfCluster());
        if (_gaps.Follow(archive?.Gaps ?? 0, member.Now) is { } gap)
            yield return new(Gap(gap.Level, gap.Age).OfCluster());

        // A new leader becomes the writer in its next interval.
        if (archive?.Facts is not { } facts || !(facts.IsWriter || state.IsLeader))
            yield break;
        if (facts.IsWriter && archive.Troubles is [_, ..] troubles)
        {
            string level = troubles.Any(static trouble => trouble.Kind.IsFailure) ? Levels.Critical : Levels.Warning;
            yield return new(CommonFindings.ArchiveFailing(troubles.Select(static trouble => $"{trouble.Kind.Begins}: {trouble.Cause}"), level));
        }

        DateTimeOffset now = member.Clock.GetUtcNow();
        if (now - facts.CompleteAt is { } age && age - DelayMax > member.Options.ArchiveInterval)
            yield return new(Behind(age));
        foreach ((_, Symptom doubt) in Doubts(facts, member.Options, now))
            yield return doubt;
    }

    private static Symptom Unproven(string problem) =>
        new(Finding.Of("archive-unproven", Levels.Warning, "The archive is not proven yet", Phrases.Sentence(problem), "Wait. If this lasts, read the writer's log."))
        {
            MinDuration = StartMax,
            IsShownEarly = true,
        };

    private static Finding CopyLost(string level, string age) => Finding.Of(
        "archive-copy-lost", level, "The archive has lost data",
        $"Its last copy of the database disappeared {age}. The writer makes a new one, but earlier moments may be lost.",
        "Check that its storage is still mounted, and that no job or lifecycle rule deletes there. `tenetctl backup status` says how far back it reaches.");

    private static Finding Gap(string level, string age) => Finding.Of(
        "archive-gap", level, "The archive has a gap",
        $"The log of its writer lost entries that it lacks {age}, for example to a full disk. Unless another member adds them, those moments cannot be restored.",
        "The writer makes a new copy as soon as the storage works. To outlast a longer outage, give the members' logs more disk space.");

    private static Finding Behind(TimeSpan age) => Finding.Of(
        "archive-behind", Levels.Critical, "The archive is behind",
        $"It was last complete {Phrases.Duration(age)} ago. A restore would lose the writes since then.",
        "Check the archive's storage. Meanwhile, `tenetctl snapshot save FILE` makes a backup.");
}
