namespace Tenet.Server.Features.Journal;

/// <summary>The revisions after the previous mark's, up to this one, were written between two seconds since 1970, both included.</summary>
/// <param name="Revision">The last of the revisions.</param>
/// <param name="From">The earliest second. 0 if nothing is known about the time before <paramref name="To"/>.</param>
/// <param name="To">The latest second.</param>
internal readonly record struct TimeMark(long Revision, uint From, uint To)
{
    /// <summary>True if the time is known to the second.</summary>
    public bool IsExact => From == To;
}
