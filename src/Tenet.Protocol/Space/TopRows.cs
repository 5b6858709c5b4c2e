using Tenet.Protocol.Tenetpb;

namespace Tenet.Protocol.Space;

/// <summary>Keeps the rows with the highest measures above zero. Among equal ones, the first offered wins.</summary>
internal sealed class TopRows(int limit)
{
    private readonly PriorityQueue<SpaceRow, (long Measure, long Order)> _rows = new();
    private long _order;
    private long _toBeat;

    /// <summary>The highest first.</summary>
    public IEnumerable<SpaceRow> Rows => _rows.UnorderedItems.OrderByDescending(static item => item.Priority).Select(static item => item.Element);

    public void Offer(long measure, ReadOnlySpan<byte> name, bool isKey, in SpaceAmounts amounts)
    {
        if (measure <= _toBeat)
            return;
        if (_rows.Count == limit)
            _rows.Dequeue();
        _rows.Enqueue(amounts.ToRow(name, isKey), (measure, _order--));
        if (_rows.Count == limit && _rows.TryPeek(out _, out (long Measure, long) lowest))
            _toBeat = lowest.Measure;
    }
}
