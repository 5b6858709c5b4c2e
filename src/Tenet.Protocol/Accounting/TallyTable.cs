using System.Runtime.InteropServices;

namespace Tenet.Protocol.Accounting;

/// <summary>Totals by name. Clients choose the names, so the rows that have used least are merged when there are too many. It has no lock.</summary>
internal sealed class TallyTable
{
    public const string Other = "(other)";

    private const int RowsMax = 1024;

    private readonly Dictionary<string, Tally> _rows = new(StringComparer.Ordinal);

    public IReadOnlyDictionary<string, Tally> Rows => _rows;

    public void Add(string name, in Tally tally)
    {
        if (_rows.Count >= RowsMax && !_rows.ContainsKey(name))
            MergeSmallHalf();
        CollectionsMarshal.GetValueRefOrAddDefault(_rows, name, out _).Add(tally);
    }

    private void MergeSmallHalf()
    {
        Tally merged = default;
        foreach ((string name, Tally tally) in _rows.OrderBy(static row => row.Value.Work).Take(RowsMax / 2).ToArray())
        {
            merged.Add(tally);
            _rows.Remove(name);
        }

        CollectionsMarshal.GetValueRefOrAddDefault(_rows, Other, out _).Add(merged);
    }
}
