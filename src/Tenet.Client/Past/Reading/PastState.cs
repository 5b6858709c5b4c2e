using Tenet.Client.Past.Moments;

namespace Tenet.Client.Past.Reading;

/// <summary>A state, with what people want to know about it.</summary>
/// <param name="Point">Which one it is.</param>
/// <param name="Written">When its revision was written; null if that is not known.</param>
/// <param name="IsArchived">True if its keys were read from the archive.</param>
internal sealed record PastState(PastPoint Point, DateTimeOffset? Written, bool IsArchived)
{
    public long Revision => Point.Revision;

    public static async Task<PastState> OfAsync(ClusterLink link, PastPoint point, bool isArchived = false) =>
        new(point, (await RevisionTimes.AskAsync(link, [point.Revision])).Of(point.Revision), isArchived);
}
