using Tenet.Archive;
using Tenet.Client.Past.Moments;

namespace Tenet.Offline.Archives;

/// <summary>What a moment has been resolved to.</summary>
internal sealed record ArchivedState(Timeline Timeline, ArchivePoint State)
{
    public PastPoint Point => ArchiveMoment.PointOf(Timeline.Cluster, State);
}
