using System.Globalization;
using Tenet.Client.Calls;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Times;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Undoing;

/// <summary>When revisions were written, as far as a member tells. etcd tells nothing.</summary>
internal sealed class RevisionTimes
{
    private const int RevisionsPerCall = 10_000;

    private readonly Dictionary<long, long> _seconds = [];

    public static async Task<RevisionTimes> AskAsync(Session session, IEnumerable<long> revisions)
    {
        RevisionTimes times = new();
        try
        {
            foreach (long[] some in revisions.Where(static revision => revision > 0).Distinct().Chunk(RevisionsPerCall))
            {
                TimesOfResponse response = await session.TryCallAsync(HistoryMethods.TimesOf, new TimesOfRequest { Revisions = { some } }, session.Bounded);
                foreach ((long revision, long seconds) in some.Zip(response.UnixSeconds).Where(static pair => pair.Second > 0))
                    times._seconds[revision] = seconds;
            }
        }
        catch (CallException)
        {
            // The other revisions are shown without a time.
        }

        return times;
    }

    /// <summary>Gets a time in a form that the commands read; null if it is not known.</summary>
    public string? Of(long revision) =>
        _seconds.TryGetValue(revision, out long seconds) ? DateTimeOffset.FromUnixTimeSeconds(seconds).ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture) : null;
}
