using Tenet.Client.Calls;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Client.Past.Reading;

/// <summary>When revisions were written, as far as a member tells. etcd tells nothing.</summary>
internal sealed class RevisionTimes
{
    private const int RevisionsPerCall = 10_000;

    private readonly Dictionary<long, long> _seconds = [];

    public static async Task<RevisionTimes> AskAsync(ClusterLink link, IEnumerable<long> revisions)
    {
        RevisionTimes times = new();
        try
        {
            foreach (long[] some in revisions.Where(static revision => revision > 0).Distinct().Chunk(RevisionsPerCall))
            {
                TimesOfResponse response = await link.CallAsync(ClientMethod.Of(Routes.TimesOf), new TimesOfRequest { Revisions = { some } });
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

    /// <summary>Null if it is not known.</summary>
    public DateTimeOffset? Of(long revision) => _seconds.TryGetValue(revision, out long seconds) ? DateTimeOffset.FromUnixTimeSeconds(seconds) : null;
}
