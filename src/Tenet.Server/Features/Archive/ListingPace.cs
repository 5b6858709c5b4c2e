using Tenet.Server.Messages;

namespace Tenet.Server.Features.Archive;

/// <summary>
/// Lets the listing of each period take a twentieth of the time at most. A bucket lists a narrow prefix at once, but a file system reads the whole directory for
/// it, which may have a week of objects and be far away.
/// </summary>
internal sealed class ListingPace(LocalMember member)
{
    private const int RestFactor = 20;

    private static readonly TimeSpan RestMax = TimeSpan.FromMinutes(1);

    private TimeSpan _restUntil = TimeSpan.MinValue;

    public bool IsResting => member.Now < _restUntil;

    public T Run<T>(Func<T> list)
    {
        TimeSpan began = member.Now;
        T result = list();
        _restUntil = member.Now + TimeSpan.FromTicks(Math.Min(RestFactor * (member.Now - began).Ticks, RestMax.Ticks));
        return result;
    }
}
