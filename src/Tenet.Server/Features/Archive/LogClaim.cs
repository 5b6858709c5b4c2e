using Tenet.Foundation.Logging;
using Tenet.Server.Messages;

namespace Tenet.Server.Features.Archive;

/// <summary>Keeps the segments of the log that the archive lacks, and reports the gap if the disk needs them.</summary>
internal sealed class LogClaim(ArchiveContext archive, ArchiveRole role) : ILogClaim
{
    public const string Lost = "the disk is short of space; deleted log segments that the archive lacks, so it will have a gap";

    public int SegmentsNeeded => archive.OwnLog.SegmentsAfter(role.ArchivedIndex);

    /// <summary>A store that fails is tried at the usual pace.</summary>
    public void Hurry()
    {
        if (archive.Status.Facts.IsWriter && !archive.Status.Has(ArchiveTrouble.Write))
            archive.Status.RequestWrite();
    }

    /// <summary>Other members than the writer learn late how far the archive has come, so their loss shows nothing.</summary>
    public void OnLost()
    {
        if (!archive.Status.Facts.IsWriter)
            return;
        archive.Status.CountGap();
        archive.Member.Log.Warn(Lost, archive.Field, new LogField("archived-index", role.ArchivedIndex));
    }
}
