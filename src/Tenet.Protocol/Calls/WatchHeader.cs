namespace Tenet.Protocol.Calls;

/// <summary>
/// The revision in the header of a watch response, at a member and at a proxy. Many clients go on after that revision when their connection breaks. So
/// it never names one of which the watcher still lacks an event (docs/spec/api.md, 2.3).
/// </summary>
internal static class WatchHeader
{
    /// <summary>A store begins at this revision, which has no events.</summary>
    private const long FirstRevision = 1;

    /// <param name="next">The first revision whose events the watcher lacks after the response; 0 or less if it lacks none.</param>
    /// <param name="present">The newest revision that the sender knows.</param>
    public static long Revision(long next, long present) => next <= 0 ? present : Math.Min(present, Math.Max(FirstRevision, next - 1));
}
