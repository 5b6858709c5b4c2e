using Tenet.Client.Past.Moments;
using Tenet.Client.Past.Reading;
using Tenet.Client.Past.Selecting;
using Tenet.Protocol.Mvccpb;

namespace Tenet.Ctl.Files;

/// <summary>What an export writes: keys as they were at a moment, or as they were before the selected changes.</summary>
/// <param name="selection">The keys. If it has a start, it selects changes.</param>
/// <param name="moment">The moment; null for the present.</param>
internal sealed class ExportedKeys(Selection selection, PastMoment? moment) : IDisposable
{
    private StateReader? _state;
    private ChangeRuns? _runs;

    /// <summary>The state, or the one before the first change.</summary>
    public PastPoint? Point { get; private set; }

    public string Source => _runs is null ? $"at revision {Point?.Revision}" : "from before the selected changes";

    public Omissions Omissions => _runs?.Omissions ?? default;

    /// <summary>Does all that can be done before the first byte is written.</summary>
    public async Task<PastPoint> FindAsync(ClusterLink link)
    {
        if (selection.Start is not null)
        {
            _runs = await ChangeRuns.ReadAsync(link, selection, looksAtLater: false);
            return Point = _runs.Period.From.Point;
        }

        Point = await new PointFinder(link, selection.Keys, await link.HeaderAsync(selection.Keys)).FindAsync(moment);
        _state = new(link, selection.Keys, Point.Revision);
        await _state.ReachAsync();
        return Point;
    }

    public IAsyncEnumerable<KeyValue> ReadAsync() =>
        _state?.ReadAsync() ?? _runs!.Read().Where(static run => run.IsLatest).Select(static run => run.Sum.Before).OfType<KeyValue>().ToAsyncEnumerable();

    public void Dispose()
    {
        _state?.Dispose();
        _runs?.Dispose();
    }
}
