using Tenet.Archive;
using Tenet.Protocol.Calls;

namespace Tenet.Server.Features.Archive;

/// <summary>The continuous backup, and reads of past states from it.</summary>
internal static class ArchiveFeature
{
    /// <returns>Null if the member has no archive.</returns>
    public static MemberArchive? AddTo(MemberCore core, ArchiveObjects? objects)
    {
        MemberArchive? archive = objects is null ? null : new MemberArchive(core, objects);
        BackupService backup = new(core.Local.Options, core.Local.Clock, core.Requests, archive);
        ArchivedRangeService ranges = new(core.Local, core.Data.Store, core.Requests, new ArchiveRelay(core.Local, core.Requests, archive));
        core.Methods.Unary(Routes.BackupStatus, backup.Status);
        core.Methods.Unary(Routes.BackupCopy, backup.Copy);
        core.Methods.Stream(Routes.ArchivedRange, ranges.ArchivedRange);
        core.Findings.Add(new ArchiveRules(core.Local, core.State, archive?.Status, backup.OwnStatus));
        return archive;
    }
}
